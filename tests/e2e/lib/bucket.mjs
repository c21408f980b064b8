// An S3 server: s3rver behind a proxy. The proxy injects faults, and checks signatures with aws4, because s3rver doesn't.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { fileURLToPath } from 'node:url';
import aws4 from 'aws4';
import { Child } from './child.mjs';
import { freePorts, until } from './cluster.mjs';

const S3RVER = fileURLToPath(new URL('../node_modules/s3rver/bin/s3rver.js', import.meta.url));
const KEYS = { accessKeyId: 'AKIDWEIR', secretAccessKey: 'a/secret+key' };
const PAGE = 7; // keys of a listing, so that every one has several pages

function isSigned({ method, url, headers }, body) {
  const own = {
    Host: headers.host,
    'X-Amz-Date': headers['x-amz-date'],
    'X-Amz-Content-Sha256': createHash('sha256').update(body).digest('hex'),
  };
  if (method === 'PUT') own['Content-MD5'] = createHash('md5').update(body).digest('base64');
  return (
    aws4.sign({ method, path: url, service: 's3', region: 'eu-west-1', headers: own }, KEYS).headers
      .Authorization === headers.authorization
  );
}

/** `bucket.fault(request)` may wait, and returns nothing, a status, 'silence', 'reset' or 'damage'. */
export async function startBucket() {
  const [port] = await freePorts(1);
  const bucket = { fault: () => undefined, unsigned: 0, stored: [] };
  let child;
  const proxy = createServer(async (req, res) => {
    const body = Buffer.concat(await req.toArray().catch(() => []));
    if (!req.complete) return;
    bucket.unsigned += !isSigned(req, body);
    const fault = await bucket.fault(req);
    if (typeof fault === 'number')
      res
        .writeHead(fault)
        .end(`<Error><Code>${fault === 403 ? 'AccessDenied' : 'SlowDown'}</Code></Error>`);
    else if (fault === 'reset') res.destroy();
    else if (fault !== 'silence') {
      const path = req.url.replace(/max-keys=\d+/, `max-keys=${PAGE}`);
      request(
        {
          host: '127.0.0.1',
          port,
          method: req.method,
          path,
          headers: req.headers.range ? { range: req.headers.range } : {},
        },
        async (answer) => {
          const content = Buffer.concat(await answer.toArray().catch(() => []));
          if (req.method === 'PUT') bucket.stored.push(req.url);
          res
            .writeHead(answer.statusCode, bucket.headers)
            .end(fault === 'damage' ? content.reverse() : content);
        },
      )
        .on('error', () => res.destroy())
        .end(body);
    }
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return Object.assign(bucket, {
    config: `s3.url = http://127.0.0.1:${proxy.address().port}/video/\ns3.region = eu-west-1\ns3.key = ${KEYS.accessKeyId}\ns3.secret = ${KEYS.secretAccessKey}\n`,
    /** Starts the server with its files in that folder. Its continuation tokens need DES. */
    async open(dir) {
      child = new Child(process.execPath, [
        '--openssl-legacy-provider',
        S3RVER,
        '-d',
        dir,
        '-a',
        '127.0.0.1',
        '-p',
        String(port),
        '--silent',
        '--configure-bucket',
        'video',
      ]);
      await until('the bucket', async () => (await fetch(`http://127.0.0.1:${port}/video`)).ok);
    },
    close() {
      child?.kill('SIGKILL');
      proxy.close();
      proxy.closeAllConnections();
    },
  });
}
