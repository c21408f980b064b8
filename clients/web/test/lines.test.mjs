// The controller on 5,100 simulated lines.
import { testLines } from './sim/suite.mjs';

testLines(150);
