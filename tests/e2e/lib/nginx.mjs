// nginx with deploy/nginx.conf in front of a cluster. It ends HTTPS, as that file suggests.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PUBLIC_ADDRESS, publicCertificate } from './names.mjs';

/** The address from which nginx reaches the nodes. No other client uses it. */
export const PROXY_ADDRESS = '127.0.0.9';

const shipped = readFileSync(new URL('../../../deploy/nginx.conf', import.meta.url), 'utf8');

/** The shipped file for one host name. Only addresses and names change. */
function siteConfig(name, nodes, port) {
  const servers = nodes.map((node) => `server 127.0.0.1:${node.ports.http};\n`).join('');
  // With a backup, nginx would count the failures of a single node.
  const backups = nodes.length > 1 ? servers.replaceAll(';', ' backup max_fails=0;') : '';
  const changes = [
    [/(server 10\.0\.0\.\d:8080;\s*)+/, servers],
    [/(server 10\.0\.0\.\d:8080 backup max_fails=0;\s*)+/, backups],
    [/upstream weir /, `upstream ${name} `],
    [/proxy_pass http:\/\/weir;/g, `proxy_pass http://${name};`],
    [/listen 80;/, `listen ${PUBLIC_ADDRESS}:${port} ssl; server_name ${name};`],
  ];
  let text = shipped;
  for (const [pattern, replacement] of changes) {
    if (!pattern.test(text)) {
      throw new Error(`deploy/nginx.conf has no ${pattern}`);
    }
    text = text.replace(pattern, replacement);
  }
  return text;
}

/** What Debian's /etc/nginx/nginx.conf is to the shipped file. */
function mainConfig(dir, sites) {
  const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];
  return `daemon off;
master_process off;
pid ${dir}/pid;
events { worker_connections 4096; }
http {
access_log off;
${folders.map((name) => `${name}_temp_path ${dir}/${name};`).join('\n')}
ssl_certificate ${dir}/site.pem;
ssl_certificate_key ${dir}/site.pem;
proxy_bind ${PROXY_ADDRESS};
${sites.join('\n')}
}
`;
}

/** `sites` maps each host name to its nodes. The log is `dir`/log. */
export function startNginx(dir, port, sites) {
  const configs = Object.entries(sites).map(([name, nodes]) => siteConfig(name, nodes, port));
  const [config, log] = [join(dir, 'nginx.conf'), join(dir, 'log')];
  mkdirSync(dir);
  writeFileSync(join(dir, 'site.pem'), publicCertificate());
  writeFileSync(config, mainConfig(dir, configs));
  const options = ['-p', dir, '-c', config, '-e', log, '-g', `error_log ${log};`];
  const child = spawn('nginx', options, { stdio: 'ignore' });
  const exited = once(child, 'exit');
  return {
    log,
    async stop() {
      child.kill('SIGKILL');
      await exited;
    },
  };
}
