// A backup of format 5, made during a broadcast, is restored with the answers of the release.
import { testContentsOfV5 } from './contents_v5.mjs';

testContentsOfV5('backup');
