// Everything that the release of format 3 offers to programs still exists.
import { ReleasedInterface } from '../lib/released.mjs';
import { testInterfaceSinceV3 } from './interface_since_v3.mjs';

testInterfaceSinceV3(new ReleasedInterface(3));
