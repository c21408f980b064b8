// The upgrade node by node of a divided cluster of 0.3, whose nodes have routes instead of calls.
import { format3Program } from '../lib/released.mjs';
import { DIVIDED, testUpgradeFrom } from './rolling_upgrade.mjs';

testUpgradeFrom(format3Program(), DIVIDED);
