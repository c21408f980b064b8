// The upgrade node by node from the release of data format 2.
import { format2Program } from '../lib/released.mjs';
import { testUpgradeFrom } from './rolling_upgrade.mjs';

testUpgradeFrom(format2Program());
