// A reverse proxy in front of one node, as operators use: another address for the same page.
import { createServer, request } from 'node:http';
import { connect } from 'node:net';

export async function proxy(node) {
  const sockets = new Set();
  const server = createServer((req, res) => {
    const { url: path, method, headers } = req;
    const up = request(
      { host: '127.0.0.1', port: node.ports.http, path, method, headers },
      (answer) => {
        res.writeHead(answer.statusCode, answer.headers);
        answer.pipe(res);
      },
    );
    up.on('error', () => res.destroy());
    res.on('close', () => up.destroy());
    req.pipe(up);
  });
  server.on('upgrade', (req, socket, head) => {
    const up = connect(node.ports.http, '127.0.0.1', () => {
      const lines = req.rawHeaders.map((h, i) => h + (i % 2 ? '\r\n' : ': ')).join('');
      up.write(`${req.method} ${req.url} HTTP/1.1\r\n${lines}\r\n`);
      up.write(head);
      up.pipe(socket).pipe(up);
    });
    for (const s of [socket, up])
      s.on('error', () => {
        socket.destroy();
        up.destroy();
      });
  });
  server.on('connection', (s) => {
    sockets.add(s);
    s.on('close', () => sockets.delete(s));
  });
  await new Promise((done) => server.listen(0, '127.0.0.1', done));
  return {
    http: `http://127.0.0.1:${server.address().port}`,
    /** Ends all connections; new ones are accepted. */
    cut: () => sockets.forEach((s) => s.destroy()),
    stop: () =>
      new Promise((done) => {
        server.close(done);
        sockets.forEach((s) => s.destroy());
      }),
  };
}
