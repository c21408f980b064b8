// Sends the same requests and commands to 0.4 and to this build, on the same data.
import { testComparisonWith } from './comparison/load.mjs';

await testComparisonWith(4);
