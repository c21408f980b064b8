// The rows of the matrix: every kind of file and folder in a data folder.
//
// `path` matches a path in the data folder. Folders end with a slash.
// `pick` chooses among the sorted matches. Without it, the cell's seed does.
// `holds` matches the facts that a single node may lose with it. Without it, nothing may be lost.
// `headBytes` at its start hold no records, so damage in them may lose nothing.
// `documented` is its name in docs/internals/storage.md.
// `needsPeers` limits it to three nodes.
// `absent` says why the tested site has no such file, so that the row has no cells.

const SITE = /./; // most requests need `accounts` or `meta`
const VIDEO = /^(video|picture)/;
const PACK_HEAD_BYTES = 135_168;

const newest = (paths) => paths.slice(-1);
const closed = (paths) => paths.slice(0, -1);

/** The topics whose segments and folders have their own rows, with the facts that they hold. */
const TOPICS = {
  'orders@\\d+': /^orders/,
  'customers@\\d+': /^customers/,
  ledger: /^ledger/,
  accounts: SITE,
  private: SITE,
  chat: SITE,
  lifecycle: SITE,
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
const absent = (name, reason) => ({ name, documented: name, absent: reason });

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

  file('store/', /^store\/$/, { holds: VIDEO }),
  { name: 'folder of a broadcast', path: /^store\/\w+\/\w+\/$/, holds: VIDEO },
  ofStore('video segment', '.*\\.m4s'),
  ofStore('init segment', 'init-.*\\.mp4'),
  ofStore('thumbnail', 'thumb-.*\\.jpg'),
  ofStore('pack of video', '.*\\.m4s\\.pack', PACK_HEAD_BYTES),
  ofStore('pack of thumbnails', '.*\\.jpg\\.pack', PACK_HEAD_BYTES),
  ofStore('picture', 'a-.*'),

  absent('homes', 'only a cluster with front nodes has it'),
  absent('backup-reports', 'only a records-only cluster has it'),
  absent('backlog/', 'it needs a stop while the disk hangs'),
  absent('restored', 'only a restored node has it, and it is text for people'),
  absent('replaced', 'only a node that must not run has it'),
  absent('votes-K/', 'it is `votes/` of a further shard'),
  absent('instance-K/', 'it is the data folder of a further process'),
  absent('founding/', 'it exists only during a restore'),
  absent('founded/', 'it exists only during a restore'),
  absent('views-events/', 'it exists only during a temporary fold'),
  absent('log/discarded.*/', 'it exists only while a replica is deleted'),
];

/** The rows that have cells on a site of that size. */
export const kindsOn = (nodeCount) =>
  KINDS.filter((kind) => !kind.absent && (nodeCount > 1 || !kind.needsPeers));
