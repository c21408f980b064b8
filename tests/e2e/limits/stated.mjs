// The limits that the manual and the error messages state, by "METHOD PATH WORD". The first pattern
// that matches counts. Each of a limit's `makers` returns a value of a given size.
import { newName } from './scene.mjs';
import { constant } from './table.mjs';
import { bytes, characters, FILLERS, textOf } from './texts.mjs';

const limit = (max, ...makers) => ({ max: Number.isInteger(max) ? max : constant(max), makers });
const text = (max, measure = bytes, fillers = FILLERS) =>
  limit(max, ...fillers.map((filler) => (size) => textOf(size, filler, measure)));
const word = (max) => text(max, bytes, ['a']);
const number = (max) => limit(max, (size) => size);
const url = (max, scheme) => limit(max, (size, scene) => scene.url(scheme, size));

export const STATED = [
  [/pull address$/, url(constant('SOURCE_URL_MAX') - 1, 'http')],
  [/^POST \S*(signup|channels|users) name$| address$/, word('NAME_LEN_MAX')],
  [/tokens name$/, text('ACCOUNT_TOKEN_NAME_MAX')],
  [/groups\S* name$/, text('USER_GROUP_NAME_CHARACTERS', characters)],
  [/invitations uses$/, number('USER_GROUP_MEMBERS_MAX')],
  [/push name$/, text('NOTIFY_DEVICE_NAME')],
  [/relays (name|region|upstream_region)$/, word('ACCOUNT_RELAY_NAME_MAX')],
  [/settings name$/, text('SITE_NAME_CHARACTERS', characters)],
  [/ shown_name$|speakers name$/, text('SHOWN_NAME_CHARACTERS_MAX', characters, ['a', '𠮷'])],
  [/^PUT .*emotes\/ID ID$/, word('CHAT_EMOTE_NAME_MAX')],
  [/audience\S* password$/, text('AUDIENCE_PASSWORD_MAX')],
  [/(signup|confirm|password) password$/, text('PASSWORD_MAX', characters, ['😀'])],
  [/ email$/, limit('EMAIL_MAX', (size) => `${textOf(size - 12)}@example.org`)],
  [/(captions|cues) text$/, text('CUE_TEXT_MAX')],
  [/captions id$/, text('CAPTION_ID_MAX')],
  [/captions language$|^PUT .* LANGUAGE$/, limit('CUE_LANGUAGE_MAX', (n) => `de-${textOf(n - 3)}`)],
  [/captions duration_ms$/, number('CUE_DURATION_MS_MAX')],
  [/clips title$/, text('CLIP_TITLE_POINTS', characters)],
  [/schedule\S* title$/, text('EVENT_TITLE_MAX', characters)],
  [/goal title$/, text('LEDGER_GOAL_MAX')],
  [/ title$/, text(140, characters)],
  [/schedule\S* description$/, text('EVENT_DESCRIPTION_MAX', characters)],
  [/(details|imports|collections\S*) description$/, text('DETAILS_DESCRIPTION_POINTS', characters)],
  [/ description$/, text('ACCOUNT_DESCRIPTION_MAX')],
  [/^POST .* category$/, text('ACCOUNT_CATEGORY_MAX')],
  [/^POST .* language$/, word('ACCOUNT_LANGUAGE_MAX')],
  [/me\/language language$/, word(3)],
  [/admin.* tags$/, limit('ACCOUNT_TAGS_MAX', (length) => Array.from({ length }, newName))],
  [/ tags$/, limit('ACCOUNT_TAG_MAX', (size) => [textOf(size, '😀')])],
  [/refund reason$/, text('LEDGER_REASON_MAX')],
  [/ reason$/, text('ACCOUNT_REASON_MAX', bytes, ['"', '😀'])],
  [/reports text$/, text('CHAT_TEXT_CODEPOINTS_MAX', characters)],
  [/tip text$/, text('LEDGER_TIP_TEXT_MAX')],
  [/(tip|subscribe) key$/, word(64)],
  [/subs\S* key$/, text('LEDGER_KEY_MAX')],
  [/ device_code$/, word(64)],
  [/ reference$/, text(120)],
  [/ details$/, text('DETAILS_CHARACTERS_MAX', characters)],
  [/ chat_rules$/, text(1000, characters)],
  [/ tier\d_name$/, text('TIER_NAME_MAX', characters)],
  [/ tier\d_text$/, text('TIER_TEXT_MAX', characters)],
  [/ welcome$/, text(500, characters)],
  [/ q$/, text('SEARCH_QUERY_MAX')],
  [/webhooks url$/, url(constant('WEBHOOK_URL_MAX') - 1, 'http')],
  [/ endpoint$/, url(constant('PUSH_URL_MAX') - 1, 'https')],
  [/admin\/invitations limit$/, number(5000)],
  [/ limit$/, number('API_PAGE_MAX')],
  [/(subs|subscribe|emotes\/ID) tier$/, number('LEDGER_TIER_MAX')],
  [/ months$/, number('LEDGER_MONTHS_MAX')],
  [/ minutes$/, number('EVENT_MINUTES_MAX')],
  [/tip minor$/, number('PAYMENTS_MINOR_MAX')],
  [/links valid_s$/, number(30 * 86400)],
  [/invitations days$/, number(365)],
  [/ retain_days$/, number(36500)],
  [/(bans\/ID|addresses) seconds$/, number(366 * 86400)],
  [/playback (viewing_ms|start_ms)$/, number('PLAYBACK_TIME_MAX_MS')],
  [/ (stalls|errors)$/, number('PLAYBACK_EVENTS_MAX')],
];

/** The bytes of a route's body. */
export function bodyLimit({ file, path, name }) {
  if (path === '/api/playback') return constant('PLAYBACK_REPORT_BYTES_MAX');
  if (path === '/api/relay/playback') return 160 << 10;
  if (path.endsWith('weir-join')) return 1 + 2 * constant('JOIN_KEY_SIZE');
  if (path === '/api/relay/rights') {
    const line = constant('RIGHTS_ID_DIGITS') + 1 + constant('RIGHTS_TICKET_SIZE');
    return constant('RIGHTS_BATCH_MAX') * line;
  }
  const hasDescription = /^(PUT|POST) .*\/(details|imports|collections(\/ID)?)$/.test(name);
  if (hasDescription) return constant('ENDPOINT_LONG_BODY_MAX');
  if (!file) return constant('ENDPOINT_BODY_MAX');
  if (file === 'markdown') return constant('SITE_PAGE_BYTES_MAX');
  return ['picture', 'sound', 'captions'].includes(file) ? 8 << 20 : 256 << 10;
}
