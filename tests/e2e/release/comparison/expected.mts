// What the comparison accepts. A difference reads "PHASE: REQUEST .FIELD: WHAT".

export type Listed = [reason: string, ...patterns: RegExp[]];

const PERSONAL_SCHEDULES: Listed = [
  'Events have an audience, so shared caches must not keep the calendar of a logged-in user.',
  /\.ics as after_host \.headers\.cache-control: was "no-cache.*", is "private, no-store"$/,
];

const MANAGED_ACCOUNTS: Listed = [
  'The SSO provider can decide about its accounts.',
  /site\/settings .*fields: adds .*"sso_accounts"/,
];

const RULES_OF_HLS: Listed = [
  "Apple's specification requires these tags.",
  /\.m3u8 .*: adds "#EXT-X-DISCONTINUITY-SEQUENCE:0"$/,
  /^(live show|uploads): GET .*\.m3u8 .*: adds "#EXT-X-I-FRAME-STREAM-INF:/,
];

const LAST_LIVE_PLAYLIST: Listed = [
  'A player that follows the parts needs them in the playlist that ends the broadcast.',
  /after_stage\/(split\/)?source\.m3u8 .*: adds "#EXT-X-(SERVER-CONTROL|PART-INF|PART):/,
];

const REVALIDATED_DESCRIPTION: Listed = [
  "The API's page loads this document, which is the same for everybody, and revalidates it.",
  /GET \/api\/openapi\.json .*cache-control: was "private, no-store", is "no-cache, max-age=0"$/,
];

const FLUID_FRAMES: Listed = [
  'A new frame waits for a click, and shrinks with its page. It keeps its attributes.',
  /GET \/api\/oembed.* \.body\.html: was /,
];

const CHAT_AND_ALERTS: Listed = [
  'Owners can turn the chat off, and design their alerts.',
  /fields: adds \{"name":"chat_off"/,
  /weir channel [gs]et .*\.out: adds "(chat_off off|alert_\w+)"$/,
];

const AUTOMATIC_CAPTIONS: Listed = [
  'Editors can switch automatic captions on.',
  /weir channel [gs]et .*\.out: adds "auto_captions"$/,
];

const PLAN_WITH_BUDGET: Listed = [
  'The estimate is for a new site, whose small audiences share fewer qualities.',
  /plan --streams .*: adds " ?media\.encode_budget = auto"$/,
  /plan --streams .*\.out: (lacks|adds) "(all roles|Busy cores:|It is reached at| \d+ %) /,
  /plan --streams .*\.out: (lacks|adds) "(Nodes|Qualities|Log|Bandwidth|Disks|Files): /,
  /plan --streams .*\.out\.(machines|layout|busy_cores|log|limits)\b.*: was [\d.e-]+, is [\d.e-]+$/,
  /plan --streams .*\.out\.(bits_per_s|disk_bytes|qualities|recording_files)\b.*: was \d.*, is \d/,
];

const CORRECTED_COSTS: Listed = [
  'Further records, claims, the directory and the loops of homes cost less than was assumed.',
  /weir plan --ladder 0 .*\.out: (lacks|adds) "(Busy cores:|It is reached at| \d+ % .* homes?:?) /,
  /weir plan --ladder 0 .*\.busy_cores\.(total|log|front_nodes): was [\d.]+, is [\d.]+$/,
  /weir plan --ladder 0 .*\.limits\.(growth|use\.(log_threads|homes|hottest_channel|directory)): /,
];

const INTENDED_SINCE_04: Listed[] = [
  PLAN_WITH_BUDGET,
  CORRECTED_COSTS,
  FLUID_FRAMES,
  CHAT_AND_ALERTS,
  AUTOMATIC_CAPTIONS,
  REVALIDATED_DESCRIPTION,
  MANAGED_ACCOUNTS,
  RULES_OF_HLS,
  LAST_LIVE_PLAYLIST,
  PERSONAL_SCHEDULES,
  [
    'Channels have more settings.',
    /weir channel [gs]et .*: adds .*(paywall_preview|shown_name|tier\d_|(recorded|restream)_track)/,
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
  [
    'The studio has new menus. The id is still the second word.',
    /weir recording upload .*: (lacks .*Go live, Past broadcasts|adds .*Studio, Videos)"$/,
  ],
  [
    'An upload that keeps its original is listed until its owner decides.',
    /^uploads: GET .*uploads\/LAST_ID .* again \.body\.expires_ms: was \d+, is null$/,
  ],
];

const INTENDED_SINCE_05: Listed[] = [
  PLAN_WITH_BUDGET,
  CORRECTED_COSTS,
  FLUID_FRAMES,
  CHAT_AND_ALERTS,
  AUTOMATIC_CAPTIONS,
  REVALIDATED_DESCRIPTION,
  MANAGED_ACCOUNTS,
  ['The owner chooses audio tracks.', /weir channel [gs]et .*: adds .*(recorded|restream)_track/],
  RULES_OF_HLS,
  LAST_LIVE_PLAYLIST,
  [
    'There are new tables, and these have got an age or a longer value.',
    /weir views schema .*\.tables: adds /,
    /weir views schema .*: lacks .*"table":"(\w+_reservation(s|_ends)|engine_outbox)"/,
    /weir views schema .*: lacks .*"table":"(watch_positions|private_deliveries|account_tokens)"/,
    /weir views schema .*: lacks .*"table":"(broadcast_(renditions|segments)|recording_gaps)"/,
    /weir views schema .*: lacks .*"table":"caption_(tracks|streams)"/,
    /weir views schema .*: lacks .*"table":"recording_chapter_marks"/,
  ],
  PERSONAL_SCHEDULES,
  [
    "0.5 put a video's own date into the column that scripts for 0.4 read as its age.",
    /weir broadcast list mara \.out: lacks "339993211bf73787 2026-01-02 /,
    /weir broadcast list mara \.out: adds "339993211bf73787 .* dated 2026-01-02"$/,
  ],
  [
    'Scripts for 0.4 read one line. `weir recording review` still prints the others.',
    /weir recording upload .*: lacks "(warning: |the original file| weir | \d: )/,
  ],
];

/** By the release's data format. Each pattern must match a difference. */
export const INTENDED = { 4: INTENDED_SINCE_04, 5: INTENDED_SINCE_05 };

const UNTIL_FINALIZED_SINCE_04: Listed[] = [
  [
    'Operators must see that an upgrade can still be rolled back.',
    /weir doctor .*: adds .*the upgrade is not finalized/,
    /weir cluster status \.out: adds "(Note: the upgrade is not finalized|Weir finalizes|")/,
    /weir restore .*: adds "Weir 0.4 can also run this data/,
  ],
];

const UNTIL_FINALIZED_SINCE_05: Listed[] = [
  [
    'Operators must see that an upgrade can still be rolled back.',
    /weir doctor .*: adds .*the upgrade is not finalized/,
    /weir cluster status \.out: adds "(Note: the upgrade is not finalized|Weir finalizes|")/,
    /weir restore .*: adds "Weir 0.5 can also run this data/,
    /\.upgrade\.(state: was "finalized", is "pending"|(rollback_to|finalize_ms): was null)/,
  ],
];

/** Further differences, which must end with the finalization. */
export const UNTIL_FINALIZED = { 4: UNTIL_FINALIZED_SINCE_04, 5: UNTIL_FINALIZED_SINCE_05 };

const LATER_OFFSETS: Listed = [
  'These ids are offsets, and the finalization adds a record to each partition.',
  /^writes: chat state as mara \.items\[\]\.id: was \d+, is \d+$/,
];

const UNCOUNTED_CACHE: Listed = [
  'It is still what the quota of clips counts, which visitors no longer raise.',
  /\/storage as \w+ \.body\.clip_bytes: was \d+, is \d+$/,
];

const CONTINUOUS_RECORDINGS: Listed = [
  'Most players stopped at a cut. The master playlist names playlists without it, and I-frames.',
  /\/vod\/be567e7799dc5645\.m3u8 .*: lacks ".*be567e7799dc5645\/[\w-]+\.m3u8/,
  /\/vod\/be567e7799dc5645\.m3u8 .*: adds ".*be567e7799dc5645\/omit-all\//,
  /\/vod\/be567e7799dc5645\.m3u8 .*: (lacks|adds) .*,AVERAGE-BANDWIDTH=(444|39[23]|195)\d\d,/,
  /\/clip-\w+\/master\.m3u8 .*: adds "#EXT-X-I-FRAME-STREAM-INF:/,
];

const WINDOW_BEHIND_CUT: Listed = [
  'Most players stopped at a cut, so the live window begins behind it.',
  /after_stage\/(split\/)?source\.m3u8 .*: (lacks|adds) "#EXT-X-(MEDIA-SEQUENCE|PROGRAM-DATE)/,
  /after_stage\/(split\/)?source\.m3u8 .*: (lacks|adds) "\w+\/source\/seg-\d+\.m4s"$/,
  /after_stage\/(split\/)?source\.m3u8 .*: lacks "#EXT(-X-GAP"|INF:)/,
];

const ONCE_FINALIZED_SINCE_BOTH: Listed[] = [
  LATER_OFFSETS,
  UNCOUNTED_CACHE,
  CONTINUOUS_RECORDINGS,
  WINDOW_BEHIND_CUT,
];

/** Further differences, which begin with the finalization. */
export const ONCE_FINALIZED = { 4: ONCE_FINALIZED_SINCE_BOTH, 5: ONCE_FINALIZED_SINCE_BOTH };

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
    /\.recovery_codes\[\]$/,
  ],
  [
    'They depend on how far the live video has come.',
    /^live show: .*\.(duration_ms|published_ms|unrecorded_ms|bandwidth|chat\.messages)$/,
    /^live show: (GET .*(master\.m3u8|thumb\.jpg) .*\.body|weir broadcast list .*\.out)$/,
  ],
  [
    "They depend on the time of the uploaded file, and on the conversion's background tasks.",
    /^uploads: .*\.(metadata|percent|bytes)$/,
  ],
  [
    'Each version writes its own records.',
    /^follow-ups: (GET .*alerts.*\.next|weir replay .*\.out)$/,
  ],
  ['Any node may take a camera.', /\/pull .*\.source\.node$/],
  ['Webhooks are retried in the background.', /^(no quorum|restored): .*\.deliveries$/],
];

const WITHOUT_SUCCESS_IN_04: Listed[] = [
  [
    'They need an outside service, or a code from a mail or a phone.',
    /payments\/(stripe|test)|restore\/payments|refunds$/,
    /me\/subscriptions\//,
    /^POST .*me\/oidc$/,
    /me\/push/,
    /(reset\/confirm|api\/verify|^POST .*unsubscribe)$/,
  ],
  [
    'They set up machines, or change the members of the cluster.',
    /^weir (init|join|relay|https|manual|completion|user setup-link)$/,
    /^weir cluster (invite|add|drain|remove|balance|partitions|recover|certs)$/,
  ],
  ['`weir restore --finish` sends it.', /^POST \/api\/admin\/restore$/],
  ['The data has no such object left.', /admin\/webhooks\/\{id\}\/repeat$/],
];

const WITHOUT_SUCCESS_IN_05: Listed[] = [
  ...WITHOUT_SUCCESS_IN_04,
  ['It needs a Kafka cluster.', /^weir topic compare$/],
  ['They change the state of the whole site.', /^weir (cluster finalize|domain (move|forget))$/],
  ['It prints internal tables, which release/views_dump checks.', /^weir views dump$/],
];

/** By the release's data format: routes and commands of which at most a refusal is compared. */
export const WITHOUT_SUCCESS = { 4: WITHOUT_SUCCESS_IN_04, 5: WITHOUT_SUCCESS_IN_05 };
