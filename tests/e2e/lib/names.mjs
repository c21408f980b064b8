// The public names of test sites, such as n1.weir.test. No resolver knows them, and no authority
// has signed their certificate, so each kind of client is told here where they lead.
import { execFileSync } from 'node:child_process';
import { createHash, X509Certificate } from 'node:crypto';
import tls from 'node:tls';

const DOMAIN = 'weir.test';
export const PUBLIC_ADDRESS = '127.0.0.1';

export const publicName = (label) => `${label}.${DOMAIN}`;
export const isPublicName = (host) => typeof host === 'string' && host.endsWith(`.${DOMAIN}`);

let pem;

/** The key and the certificate of all public names, as one PEM text. */
export function publicCertificate() {
  if (pem === undefined) {
    const name = publicName('*');
    const key = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout -';
    const command = `req -x509 ${key} -days 2 -subj /CN=${name} -addext subjectAltName=DNS:${name}`;
    pem = execFileSync('openssl', command.split(' '), { encoding: 'utf8', stdio: 'pipe' });
  }
  return pem;
}

function lookup(_name, options, done) {
  if (options.all) {
    done(null, [{ address: PUBLIC_ADDRESS, family: 4 }]);
  } else {
    done(null, PUBLIC_ADDRESS, 4);
  }
}

// fetch, node:https and ws all connect with this function. Other hosts are not affected.
const { connect } = tls;
tls.connect = (options, ...rest) => {
  if (!isPublicName(options?.host)) {
    return connect(options, ...rest);
  }
  const ca = new X509Certificate(publicCertificate()).toString();
  return connect({ ...options, lookup, ca }, ...rest);
};

export function chromiumArguments() {
  const { publicKey } = new X509Certificate(publicCertificate());
  const key = publicKey.export({ type: 'spki', format: 'der' });
  return [
    `--host-resolver-rules=MAP ${publicName('*')} ${PUBLIC_ADDRESS}`,
    `--ignore-certificate-errors-spki-list=${createHash('sha256').update(key).digest('base64')}`,
  ];
}

/** The arguments with which curl requests `url`. */
export function curlTarget(url) {
  const { hostname, port } = new URL(url);
  if (!isPublicName(hostname)) {
    return [url];
  }
  return ['--insecure', '--resolve', `${hostname}:${port}:${PUBLIC_ADDRESS}`, url];
}

/** The arguments with which ffmpeg or ffprobe reads `input`, a URL or a file. */
export function ffmpegInput(input) {
  const url = new URL(input, 'file:///');
  if (!isPublicName(url.hostname)) {
    return ['-i', input];
  }
  const header = `Host: ${url.host}\r\n`;
  url.hostname = PUBLIC_ADDRESS;
  return ['-headers', header, '-i', url.href];
}
