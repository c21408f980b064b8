// The upgrade node by node from 0.4, which skips a release.
import { format4Program } from '../lib/released.mjs';
import { testUpgradeFrom } from './rolling_upgrade.mjs';

testUpgradeFrom(format4Program(), { rollsBack: true });
