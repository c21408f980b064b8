// Sends the same requests and commands to the newest release and to this build, on the same data.
import { testComparisonWith } from './comparison/load.mjs';

await testComparisonWith(5);
