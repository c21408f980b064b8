// The upgrade node by node of a divided cluster of the newest release.
import { releasedProgram } from '../lib/released.mjs';
import { DIVIDED, testUpgradeFrom } from './rolling_upgrade.mjs';

testUpgradeFrom(releasedProgram(), { ...DIVIDED, rollsBack: true });
