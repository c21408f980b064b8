// The controller on 3,230 simulated lines.
import { testLines } from './sim/suite.mjs';

testLines(95);
