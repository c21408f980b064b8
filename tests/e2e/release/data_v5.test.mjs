// Data folders of format 5, whose nodes were killed during a broadcast: every node still gives the
// answers of the release, and finishes the work that the release has begun.
import { testContentsOfV5 } from './contents_v5.mjs';

testContentsOfV5('folders');
