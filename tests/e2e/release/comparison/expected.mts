// What the comparison accepts. A difference reads "PHASE: REQUEST .FIELD: WHAT".

export type Listed = [reason: string, ...patterns: RegExp[]];

const INTENDED_SINCE_04: Listed[] = [
  [
    'Channels have more settings.',
    /weir channel [gs]et .*: adds .*(paywall_preview|shown_name|tier\d_)/,
  ],
  ['Accounts have a storage budget.', /site\/settings .*fields: adds .*"account_mib"/],
  ["The operator decides whose groups' links sign people up.", /fields: adds .*"group_signup"/],
  ['The set-up stores what the site is for.', /fields: adds .*"purpose"/],
  ['The first steps mention privacy and mail.', /first-steps .*steps: adds .*"(privacy|mail)"/],
  [
    'Live video is published from memory, so the estimate has fewer syncs and more memory.',
    /weir plan .*\.out: (lacks|adds) "(all roles|Busy cores:|Log:) /,
    /weir plan .*(memory_bytes|busy_cores\.\w+|syncs_per_s|use\.log_\w+): was [\d.]+, is [\d.]+$/,
  ],
  [
    'Operators must see that an upgrade can still be rolled back.',
    /weir doctor .*: adds .*the upgrade is not finalized/,
    /weir cluster status \.out: adds "(Note: the upgrade is not finalized|Weir finalizes|")/,
    /weir restore .*: adds "Weir 0.4 can also run this data/,
  ],
  [
    '0.4 put TRUSTED before the columns that scripts for 0.3 read. It is now the last one.',
    /weir relays list \.out: lacks ".* (TRUSTED ADDRESS VERSION|(yes|no) http\S+ -)"$/,
    /weir relays list \.out: adds ".* (ADDRESS VERSION TRUSTED|http\S+ - (yes|no))"$/,
  ],
  [
    '0.4 refused these, although 0.3 accepted them and they are harmless.',
    /as a repeated cookie \.(status: was 401, is 200|body\.(error|message)|headers\.access)/,
    /weir topic create large .*(status: was 1, is 0|out: was "")/,
    /weir topic create unclean .*(status: was 1, is 0|out: was "")/,
    /weir channel create whip .*(status: was 1, is 0|out: was "")/,
  ],
  [
    "Without a quorum, 0.4 returned empty lists. They now come from the node's own views.",
    /^no quorum: GET \/api\/admin\/subs .*(subs: adds|incomplete: was true)/,
    /^no quorum: GET \/api\/admin\/payments .*(payments: adds|incomplete: was true)/,
    /^no quorum: GET \/api\/admin\/trash\/broadcasts .*(broadcasts: adds|incomplete: was true)/,
    /^no quorum: weir sub list .*out: was ""/,
    /^no quorum: weir trash list \.out: adds/,
  ],
  [
    '0.4 printed a CSV header before the JSON, and only the first page of entries.',
    /weir ledger export --json \.out: was "day,partition,.*, is \{"entries":\[\{/,
  ],
  [
    '0.4 gave visitors only the first 1,000 channels.',
    /^large lists: GET \/api\/channels as visitor \.body\.(channels: adds|next|incomplete)/,
  ],
  [
    'Brokers serve newer versions of some requests. The test sends all earlier ones.',
    /kafka ApiVersions \d \.api_keys\[\]\.max_version/,
  ],
  [
    '0.4 gave a clip the average bitrate of its broadcast.',
    /^stored: GET .*\/clip-\w+\/master\.m3u8 .*: lacks .*=46996,.*AVERAGE-BANDWIDTH=44449,/,
    /^stored: GET .*\/clip-\w+\/master\.m3u8 .*: adds .*=46996,.*AVERAGE-BANDWIDTH=44989,/,
  ],
  [
    'A records-only cluster now knows its backups.',
    /^records only: weir doctor .*: lacks .*(gets no reports|weir backup list TARGET)/,
    /^records only: weir doctor .*: adds .*(of-records|Set TARGET)/,
  ],
  [
    "0.4 reported the time of --time, although the records are those of the backup's end.",
    /^records only: weir restore .*\.time_ms/,
  ],
  [
    'All invalid fields are now described in the same words. Statuses and codes are the same.',
    /POST \/api\/admin\/restore .*\.body\.message: .*expected one of/,
  ],
];

const INTENDED_SINCE_05: Listed[] = [
  [
    'Operators must see that an upgrade can still be rolled back.',
    /weir doctor .*: adds .*the upgrade is not finalized/,
    /weir cluster status \.out: adds "(Note: the upgrade is not finalized|Weir finalizes|")/,
    /weir restore .*: adds "Weir 0.5 can also run this data/,
    /\.upgrade\.(state: was "finalized", is "pending"|(rollback_to|finalize_ms): was null)/,
  ],
  [
    "0.5 put a video's own date into the column that scripts for 0.4 read as its age.",
    /weir broadcast list mara \.out: lacks "339993211bf73787 2026-01-02 /,
    /weir broadcast list mara \.out: adds "339993211bf73787 .* dated 2026-01-02"$/,
  ],
];

/** By the release's data format. Each pattern must match a difference. */
export const INTENDED = { 4: INTENDED_SINCE_04, 5: INTENDED_SINCE_05 };

/** Places that also differ between two runs of one program. */
export const VARYING: Listed[] = [
  [
    'The machine, the build and the speed of the run decide them.',
    /\.(version|load|disk_free_bytes|full_in_\w+|uptime_ms|\w*age_ms|retry_ms|usable_bytes)$/,
    /weir (log transactions|log produce .*|doctor cluster backup) \.out$/,
    /weir doctor .*\.text$/,
  ],
  [
    'Elections and background tasks add entries to the log.',
    /weir (cluster status|log (verify|scrub|describe) records) \.out$/,
    /weir (log (verify|scrub|describe)|backup run) .*(index|term|bytes|entries)$/,
    /weir cluster status .*(index|term|bytes|entries|watermark|connections|start_offset)$/,
    /^(?!stored|restored: kafka).*\.offset$/,
    /kafka .*\.leader_epoch$/,
  ],
  [
    'They are random.',
    /kafka CreateTopics .*topic_id$/,
    /kafka (InitProducerId|ListTransactions) .*producer_id$/,
  ],
  ['Any node may take a camera.', /\/pull .*\.source\.node$/],
  ['Webhooks are retried in the background.', /^(no quorum|restored): .*\.deliveries$/],
];

const WITHOUT_SUCCESS_IN_04: Listed[] = [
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
    /^weir channel (unrestream|remove-clip)$/,
    /admin\/webhooks\/\{id\}\/repeat$/,
  ],
  [
    'They convert video or fold the whole log, which release/data_v4 checks.',
    /^weir (recording upload|replay)$/,
  ],
];

const WITHOUT_SUCCESS_IN_05: Listed[] = [
  ...WITHOUT_SUCCESS_IN_04,
  [
    'The compared data has no such object. release/data_v5 has them.',
    /^GET \/api\/site\/(logo\/wide|cover)$/,
    /uploads\/\{id\}\/original$|^weir recording (accept|original|convert)$/,
    /offer\/\{id\}\/thumb.jpg$/,
  ],
  ['They need a random key from an earlier response.', /^GET .*\/alerts$/, /^weir group revoke$/],
  ['It needs a Kafka cluster.', /^weir topic compare$/],
  ['They change the state of the whole site.', /^weir (cluster finalize|domain (move|forget))$/],
  ['It prints internal tables, which release/views_dump checks.', /^weir views dump$/],
];

/** By the release's data format: routes and commands of which at most a refusal is compared. */
export const WITHOUT_SUCCESS = { 4: WITHOUT_SUCCESS_IN_04, 5: WITHOUT_SUCCESS_IN_05 };
