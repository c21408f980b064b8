// The rows of the matrix: every kind of file and folder in a data folder.
//
// `path` matches a path in the data folder. Folders end with a slash.
// `pick` chooses among the sorted matches. Without it, the cell's seed does.
// `holds` matches the facts that a single node may lose with it. Without it, nothing may be lost.
// `headBytes` at its start hold no records, so damage in them may lose nothing.
// `documented` is its name in docs/internals/storage.md.
// `needsPeers` limits it to three nodes.
// `site` names the prepared site that has it (site.mjs). Without it, the main one has.
// `absent` says why the row has no cells.

const SITE = /./;
const VIDEO = /^(video|picture)/;
const PACK_HEAD_BYTES = 135_168;

const newest = (paths) => paths.slice(-1);
const closed = (paths) => paths.slice(0, -1);

/** The topics whose segments and folders have their own rows, with the facts that they hold. */
const TOPICS = {
  'orders@\\d+': /^orders/,
  'customers@\\d+': /^customers/,
  ledger: /^ledger/,
  accounts: /account$|^(watch|ledger key|chat|broadcasts|picture)|video/,
  private: /account$|^(watch|picture)/,
  chat: /^chat/,
  lifecycle: /^(watch|broadcasts)|video/,
  groups: /^group/,
  meta: SITE,
  'weir.snapshots': SITE,
};
const WITH_CLOSED_SEGMENTS = ['orders@\\d+', 'customers@\\d+'];

function rowsOfTopic([pattern, holds]) {
  const [topic] = pattern.split('@');
  const folder = `^log/${pattern}-\\d+/`;
  const path = new RegExp(`${folder}\\d+\\.log$`);
  const segment = { path, holds, headBytes: 4096, documented: 'NNN.log' };
  const rows = [
    { name: `folder of ${topic}`, path: new RegExp(`${folder}$`), holds },
    { ...segment, name: `newest segment of ${topic}`, pick: newest },
  ];
  if (WITH_CLOSED_SEGMENTS.includes(pattern)) {
    rows.push({ ...segment, name: `closed segment of ${topic}`, pick: closed });
  }
  return rows;
}

/** A small file of a replica has two rows: in a created topic, and in one of Weir's own. */
function rowsOfReplicaFile(name, pattern, documented = name) {
  const path = (topic) => new RegExp(`^log/${topic}/${pattern}$`);
  return [
    { name: `${name} of a created topic`, path: path('[^/]+@[^/]+'), documented },
    { name: `${name} of an own topic`, path: path('[^/@]+'), documented },
  ];
}

const file = (name, path, more) => ({ name, path, documented: name, ...more });
const ofViews = (name, path) => ({ name: `${name} of the views`, path, documented: 'views/' });
const ofStore = (name, pattern, headBytes) => ({
  name,
  headBytes,
  path: new RegExp(`^store/\\w+/\\w+/${pattern}$`),
  holds: VIDEO,
  documented: 'store/',
});
const onSite = (site, rows) => rows.map((row) => ({ ...row, site }));

export const KINDS = [
  // A single node can't detect that all of its folder is empty or older.
  { name: 'data folder', path: /^\/$/, needsPeers: true },
  file('node', /^node$/),
  file('lock', /^lock$/),
  file('cluster', /^cluster$/),
  file('site', /^site$/),
  file('reserve', /^reserve$/),
  file('https/', /^https\/$/),
  { name: 'certificate', path: /^https\/.*\.pem$/ },
  { name: 'key of the certificate', path: /^https\/.*\.key$/ },

  file('votes/', /^votes\/$/),
  { name: 'first file of the votes', path: /^votes\/votes\.0$/ },
  { name: 'second file of the votes', path: /^votes\/votes\.1$/ },

  { name: 'log/', path: /^log\/$/, holds: SITE, documented: 'log/TOPIC-PARTITION/' },
  ...Object.entries(TOPICS).flatMap(rowsOfTopic),
  ...rowsOfReplicaFile('meta', 'meta'),
  ...rowsOfReplicaFile('mark', 'mark'),
  ...rowsOfReplicaFile('begin', 'begin'),
  file('ages', /^log\/[^/]+\/ages$/),
  ...rowsOfReplicaFile('state', '\\d+\\.state', 'NNN.state'),
  { name: 'index', path: /^log\/[^/]+\/\d+\.index$/, documented: 'NNN.index' },
  file('imported.state', /^log\/[^/]+\/imported\.state$/, { needsPeers: true }),
  file('transactional', /^log\/[^/]+\/transactional$/),
  file('damaged/', /^log\/[^/]+\/damaged[^/]*\/.+$/),

  file('views/', /^views\/$/),
  ofViews('table', /^views\/\d+\.sst$/),
  ofViews('manifest', /^views\/MANIFEST-\d+$/),
  ofViews('CURRENT', /^views\/CURRENT$/),
  ofViews('IDENTITY', /^views\/IDENTITY$/),
  ofViews('options', /^views\/OPTIONS-\d+$/),
  ofViews('write-ahead log', /^views\/\d+\.log$/),
  ofViews('LOCK', /^views\/LOCK$/),
  ofViews('LOG', /^views\/LOG(\.old\.\d+)?$/),
  ofViews('cluster id', /^views\/cluster-\w+$/),
  ofViews('search index', /^views\/search\.db(-wal)?$/),
  ofViews('transcript index', /^views\/transcripts\.db(-wal)?$/),

  file('store/', /^store\/$/, { holds: VIDEO }),
  { name: 'folder of a broadcast', path: /^store\/\w+\/\w+\/$/, holds: VIDEO },
  ofStore('video segment', '.*\\.m4s'),
  ofStore('init segment', 'init-.*\\.mp4'),
  ofStore('thumbnail', 'thumb-.*\\.jpg'),
  ofStore('pack of video', '.*\\.m4s\\.pack', PACK_HEAD_BYTES),
  ofStore('pack of thumbnails', '.*\\.jpg\\.pack', PACK_HEAD_BYTES),
  ofStore('picture', 'a-.*'),

  ...onSite('leftovers', [
    file('restored', /^restored$/),
    file('founding/', /^founding\/$/),
    { name: 'file of founding/', path: /^founding\/.*[^/]$/ },
    file('views-events/', /^views-events\/$/),
    { name: 'file of views-events/', path: /^views-events\/.*[^/]$/ },
    file('log/discarded.*/', /^log\/discarded\.[^/]+\/$/),
    { name: 'file of log/discarded.*/', path: /^log\/discarded\..*[^/]$/ },
  ]),
  ...onSite('founded', [
    file('founded/', /^founded\/$/, { needsPeers: true }), // it replaces the data folder
    { name: 'file of founded/', path: /^founded\/(?!.*\.log$).*[^/]$/ },
    {
      name: 'segment of founded/',
      path: /^founded\/.*\.log$/,
      pick: (paths) => paths.filter((path) => path.includes('/orders@')),
      holds: /^orders/,
      headBytes: 4096,
    },
  ]),
  ...onSite('live', [
    file('backlog/', /^backlog\/$/, { holds: /^live video/ }),
    { name: 'file of backlog/', path: /^backlog\/video$/, holds: /^live video/ },
  ]),
  ...onSite('divided', [
    file('homes', /^homes$/),
    file('instance-K/', /^instance-1\/$/),
    { name: 'homes of an instance', path: /^instance-\d+\/homes$/ },
    { name: 'file of an instance', path: /^instance-\d+\/(?!store\/|views\/|homes$).*[^/]$/ },
    { name: 'views of an instance', path: /^instance-\d+\/views\/.*[^/]$/ },
  ]),
  ...onSite('records', [
    file('backup-reports', /^backup-reports$/),
    {
      name: 'segment of a further shard',
      path: /^log\/events@.*\.log$/,
      pick: newest,
      holds: /^second shard/,
      headBytes: 4096,
    },
    file('votes-K/', /^votes-1\/$/),
    { name: 'first file of votes-K/', path: /^votes-1\/votes\.0$/ },
    { name: 'second file of votes-K/', path: /^votes-1\/votes\.1$/ },
  ]),

  // It is empty, so it can only be missing.
  { name: 'replaced', documented: 'replaced', absent: 'cluster/recover.test.mjs removes it' },
].map((kind) => ({ site: 'main', ...kind }));

/** The rows that have cells on a site of that size. */
export const kindsOn = (nodeCount) =>
  KINDS.filter((kind) => !kind.absent && (nodeCount > 1 || !kind.needsPeers));
