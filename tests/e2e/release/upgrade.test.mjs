// The upgrade node by node from the newest release. `./dev upgrade COMMIT` sets WEIR_OTHER to begin
// with another program.
import { releasedProgram } from '../lib/released.mjs';
import { testUpgradeFrom } from './rolling_upgrade.mjs';

const other = process.env.WEIR_OTHER;
testUpgradeFrom(other ?? releasedProgram(), { rollsBack: other === undefined });
