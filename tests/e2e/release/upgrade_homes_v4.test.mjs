// The upgrade node by node of a divided cluster of 0.4, which skips a release.
import { format4Program } from '../lib/released.mjs';
import { DIVIDED, testUpgradeFrom } from './rolling_upgrade.mjs';

testUpgradeFrom(format4Program(), { ...DIVIDED, rollsBack: true });
