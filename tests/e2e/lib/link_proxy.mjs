// A TCP proxy between a relay and a node. It passes everything, but can disturb command links.
import { connect, createServer } from 'node:net';

const HANDSHAKE = 'GET /api/relay/commands ';

/** `state` is shared by the proxies of a relay: while `state.refuses`, no new link passes. */
export async function linkProxy(node, state) {
  const pairs = new Set();
  const server = createServer((down) => {
    const up = connect(node.ports.http, '127.0.0.1');
    const pair = { isLink: false, isMute: false, end: () => [up, down].map((s) => s.destroy()) };
    pairs.add(pair);
    down.on('data', (data) => {
      const opens = data.includes(HANDSHAKE);
      pair.isLink ||= opens;
      if (opens && state.refuses) pair.end();
      else up.write(data);
    });
    up.on('data', (data) => pair.isMute || down.write(data));
    up.on('close', () => down.end());
    down.on('close', () => {
      pairs.delete(pair);
      up.destroy();
    });
    for (const socket of [up, down]) socket.setNoDelay().on('error', pair.end);
  });
  await new Promise((done) => server.listen(0, '127.0.0.1', done));
  const links = () => [...pairs].filter((pair) => pair.isLink);
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    hasLink: () => links().length > 0,
    /** The present links lose all that the node sends. */
    mute: () => links().forEach((pair) => (pair.isMute = true)),
    cut: () => links().forEach((pair) => pair.end()),
    stop: () => {
      server.close();
      for (const pair of pairs) pair.end();
    },
  };
}
