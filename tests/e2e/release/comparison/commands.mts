// Command lines. main.mts checks them against the release's list of commands.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CAPTIONS } from './http.mts';
import { FORMAT, parseIfJson, released, type Run } from './run.mts';

export const COMMANDS: string[] = released.entries('command').map(({ name }) => name);
const FLAGS = new Set(released.entries('flag').map(({ name }) => name));
const INPUT = 'a line of standard input\n';
/** The costs that differ from 0.4. With different ones, two plans would share few figures. */
const RELEASED_COSTS = `stream=4580
stream_mbit=1220
stream_forwarded=1040
lower_quality=0.77
ladder_cores=0.8
ladder_decoding=0.36
front_idle=1520
log_replica=63
`;
const lines = (text: string) => text.trim().split(/\s*[;\n]\s*/);
const since05 = (text: string) => (FORMAT >= 5 ? lines(text) : []);

export const SITE_LISTS = lines(`
  user list; user tokens mara; user actions; relays list; trash list; trash list early_open
  channel list; channel settings mara; channel get after_stage; channel targets mara
  channel pull after_locked; broadcast list mara; schedule list after_stage
  captions list after_stage be567e7799dc5645; sub list; sub list --user teo
  sub list --channel mara; ledger verify; ledger balances; ledger export
  channel get nobody`).concat(
  since05(`group list; group invitations; user storage mara; channel audience after_circle
  broadcast preview; recording review after_stage; domain show`),
);

export const LOG_LISTS = lines(`
  topic list; access list; log topics; health; doctor cluster backup; topic describe missing
  log transactions`);

/** With several nodes, their lines depend on elections and on sessions that expire. */
export const ONE_NODE_LISTS = lines(`
  cluster status; log describe records; topic describe shop.state; log groups`);

export const OTHER_READS = lines(`
  log groups readers; log verify records
  log scrub records; log consume shop.codecs; log consume records --partition 1 --format crc
  cluster homes; cluster homes mara; cluster keys
  plan --streams 100 --viewers 10000 --costs costs.txt
  plan --ladder 0 --streams 100 --viewers 10000 --costs costs.txt
  backup list shares; backup verify shares --key backup.key; node --check
  log dump records/n1/data/log/meta-0`).concat(
  since05('topic defaults; user export mara; views schema'),
);

const WRITES_SINCE_05 = since05(`
  group create Pupils; group rename Pupils Class; group add Class names.txt
  group set Class names.txt; group members Class; group remove Class pia; group invite Class
  group delete Class; channel audience before_circle users; broadcast disconnect before_circle
  broadcast allow before_circle; recording date mara 339993211bf73787 2026-01-02
  topic defaults --set retention.ms=86400000`);

const WRITES = lines(`
  topic create made --partitions 2 --set retention.ms=-1; topic create made
  topic create large --set max.message.bytes=20971520 --check
  topic create unclean --set unclean.leader.election.enable=true --check
  topic create unsafe --set min.insync.replicas=3 --check; topic create odd --set odd=1 --check
  topic configure made --partitions 3; log produce made --partition 0
  log consume made --partition 0
  log groups fresh --set made/0=1; log groups fresh --delete; topic delete made --yes
  access add app; access password app; access allow app read --topic orders
  access deny app write --topic orders; access quota app --produce 1000000; access list app
  access revoke app --topic orders; access remove app
  access allow shop all --topic * --group * --cluster
  relays add far --public http://127.0.0.1:24382; relays trust far; relays distrust far
  relays drain far; relays undrain far; relays revoke far
  user create nora; user create nora; user token nora; user password nora; user reset nora
  user role nora staff; user invite; user suspend nora; user restore nora
  user setup-link; user setup-code; user revoke late_viewer $TOKEN
  user remove-factor late_factor; user remove-picture pia
  channel create nora --owner nora; channel key nora; channel title nora Rivers
  channel set nora chat_rules None; channel ladder nora 160p30; channel languages nora de
  channel placeholder nora on; channel restream nora rtmp://127.0.0.1:24383/live/key
  channel unrestream nora 1; channel suspend nora; channel restore nora
  channel remove-clip mara 41979306c310bd69; channel remove-emote mara wave
  schedule add nora 2027-06-01T19:00 Summer --zone UTC
  schedule replace after_rerun 41b2714075ad54c3 2027-06-01T19:00 Later --zone UTC
  schedule delete after_rerun 41b2714075ad54c3
  captions set mara 339993211bf73787 de captions.vtt
  captions delete mara 339993211bf73787 de
  broadcast quota nora 1GiB; broadcast end nora; broadcast cut after_locked 93884749206a6f8b 0-1
  broadcast trash after_circle 7f7f5f693cd8caef; trash restore after_circle 7f7f5f693cd8caef
  broadcast delete after_circle 7f7f5f693cd8caef
  sub grant teo nora --tier 1 --key gift; sub refund nora gift --key back
  channel owner nora teo; channel delete nora; trash erase nora; trash empty late_open
  user create brief; user delete brief; user reuse gone_gil
  chat mara --bans --token $OWNER; cluster drain n9; cluster remove n9; cluster partitions 3`);

/** Standard error is for people, and has progress and log lines. So it is not compared. */
export async function command(run: Run, line: string, ...more: string[]) {
  const name = COMMANDS.find((one) => `weir ${line} `.startsWith(`${one} `)) ?? line;
  const { tokens } = run.data.secrets;
  const args = line.replace('$TOKEN', tokens.late_viewer).replace('$OWNER', tokens.mara).split(' ');
  if (FLAGS.has(`${name} --config=FILE`) && !args.includes('--config')) {
    args.push('--config', run.node.config);
  }
  const { status, out, err } = await run.execute([...args, ...more], INPUT);
  const isJsonLines = out.startsWith('{') && typeof parseIfJson(out) === 'string';
  const parsed = isJsonLines ? out.trim().split('\n').map(parseIfJson) : parseIfJson(out);
  run.record(`weir ${line}`, { status, out: parsed });
  if (status !== 0) run.log.push(`${run.phase}: weir ${line}: ${err}`);
  if (status === 0) run.succeeded.add(name);
}

export async function inBothFormats(run: Run, list: string[]) {
  writeFileSync(join(run.data.folder, 'costs.txt'), RELEASED_COSTS);
  for (const line of list) {
    await command(run, line);
    await command(run, `${line} --json`);
  }
}

export async function writeCommands(run: Run) {
  writeFileSync(join(run.data.folder, 'captions.vtt'), CAPTIONS);
  writeFileSync(join(run.data.folder, 'names.txt'), 'pia\n');
  for (const line of [...WRITES_SINCE_05, ...WRITES]) await command(run, line);
}
