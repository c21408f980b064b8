// What the comparison accepts. A difference reads "PHASE: REQUEST .FIELD: WHAT".

export type Listed = [reason: string, ...patterns: RegExp[]];

/** Each pattern must match a difference. Empty this list at a release. */
export const INTENDED: Listed[] = [];

/** Places that also differ between two runs of one program. */
export const VARYING: Listed[] = [
  [
    'The machine, the build and the speed of the run decide them.',
    /\.(version|load|disk_free_bytes|full_in_days|uptime_ms|age_ms|retry_ms|usable_bytes)$/,
    /weir (log transactions|doctor cluster backup) \.out$/,
    /weir doctor .*\.text$/,
  ],
  [
    'Elections and background tasks add entries to the log.',
    /weir (cluster status|log (verify|scrub|describe) records) \.out$/,
    /weir (cluster status|log (verify|scrub|describe)|backup run) .*(index|term|bytes|entries|watermark|connections)$/,
    /^(?!stored|restored: kafka).*\.offset$/,
    /kafka .*\.leader_epoch$/,
  ],
  [
    'They are random.',
    /kafka CreateTopics .*topic_id$/,
    /kafka (InitProducerId|ListTransactions) .*producer_id$/,
  ],
  ['Webhooks are retried in the background.', /^(no quorum|restored): .*\.deliveries$/],
];

/** Routes and commands of which at most a refusal is compared. */
export const WITHOUT_SUCCESS: Listed[] = [
  [
    'They need live video.',
    /whip/,
    /\/end$/,
    /^weir broadcast end$/,
    /^POST .*\{name\}\/captions$/,
    /^GET \/hls\/\{name\}\/(master.m3u8|thumb.jpg|\{quality\}.ws)$/,
  ],
  ['The chat requests use it.', /^GET \/chat$/],
  [
    'They need an outside service, or a code from a mail or a phone.',
    /payments\/(stripe|test)|restore\/payments|refunds$/,
    /me\/subscriptions\//,
    /^POST .*me\/oidc$/,
    /me\/push/,
    /(reset\/confirm|api\/verify|^POST .*unsubscribe)$/,
    /factor\/(confirm|recovery)$/,
  ],
  [
    'They set up machines, or change the members of the cluster.',
    /^weir (init|join|relay|https|manual|completion|user setup-link)$/,
    /^weir cluster (invite|add|drain|remove|balance|partitions|recover|certs)$/,
  ],
  ['`weir restore --finish` sends it.', /^POST \/api\/admin\/restore$/],
  [
    'The data has no such object left.',
    /^DELETE .*(me\/clips.*|trash\/\{id\})$/,
    /^weir channel unrestream$/,
  ],
  [
    'They convert video or fold the whole log, which release/data_v4 checks.',
    /^weir (recording upload|replay)$/,
  ],
];
