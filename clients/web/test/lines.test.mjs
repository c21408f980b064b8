// The controller on 3,000 simulated lines.
import { testLines } from './sim/suite.mjs';

testLines(150);
