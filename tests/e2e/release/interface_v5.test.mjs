// Everything that the release of format 5 offers to programs still exists.
import { ReleasedInterface } from '../lib/released.mjs';
import { testInterfaceSinceV4 } from './interface_since_v4.mjs';

testInterfaceSinceV4(new ReleasedInterface(5));
