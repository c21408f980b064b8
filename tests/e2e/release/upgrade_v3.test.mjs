// The upgrade node by node from the release of data format 3.
import { format3Program } from '../lib/released.mjs';
import { testUpgradeFrom } from './rolling_upgrade.mjs';

testUpgradeFrom(format3Program());
