// An address that is short enough to type with a remote control. It turns TV mode on.
import { useLayoutEffect } from 'preact/hooks';
import { go } from '../app/router';
import { chooseTv } from '../tv/mode';

export default function Tv() {
  useLayoutEffect(() => {
    chooseTv(true);
    go('/', 'replace');
  }, []);
  return <main id="main" />;
}
