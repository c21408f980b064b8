// The body and the response of each change. tools/docs writes them from the endpoints' rows.
import type * as A from './generated.js';

type Empty = Record<string, never>;

// <!-- generated -->

// prettier-ignore
export interface Routes {
  'DELETE /api/admin/channels/*': [{ now?: boolean; reason?: string }, object];
  'DELETE /api/admin/channels/*/alerts/files': [{ reason?: string }, object];
  'DELETE /api/admin/channels/*/artwork/*': [{ reason?: string }, A.ChannelArtwork];
  'DELETE /api/admin/channels/*/broadcasts/*': [{ reason?: string; keep_reruns?: boolean },
    object];
  'DELETE /api/admin/channels/*/broadcasts/*/captions/*': [Empty, A.Deleted];
  'DELETE /api/admin/channels/*/clips/*': [{ reason?: string }, A.Purge];
  'DELETE /api/admin/channels/*/emotes/*': [{ reason?: string }, object];
  'DELETE /api/admin/channels/*/hold': [Empty, A.ChannelName];
  'DELETE /api/admin/channels/*/pull': [Empty, A.Pull];
  'DELETE /api/admin/channels/*/restream/*': [Empty, A.Deleted];
  'DELETE /api/admin/channels/*/schedule/*': [Empty, A.Deleted];
  'DELETE /api/admin/channels/*/shown-name': [{ reason?: string }, object];
  'DELETE /api/admin/channels/*/suspension': [{ reason?: string }, object];
  'DELETE /api/admin/channels/*/trash/*': [{ reason?: string }, object];
  'DELETE /api/admin/groups/*': [Empty, A.Group];
  'DELETE /api/admin/groups/*/members/*': [Empty, A.GroupDetails];
  'DELETE /api/admin/invitations/*': [Empty, A.ListedInvitation];
  'DELETE /api/admin/relays/*': [{ reason?: string }, object];
  'DELETE /api/admin/relays/*/drain': [{ reason?: string }, object];
  'DELETE /api/admin/relays/*/trust': [{ reason?: string }, object];
  'DELETE /api/admin/reports/*': [{ reason?: string }, object];
  'DELETE /api/admin/site/cover': [Empty, A.Cover];
  'DELETE /api/admin/site/logo': [Empty, A.Logo];
  'DELETE /api/admin/trash/channels/*': [{ reason?: string }, object];
  'DELETE /api/admin/users/*': [{ channels?: boolean; reason?: string }, object];
  'DELETE /api/admin/users/*/factor': [{ reason?: string }, A.Factor];
  'DELETE /api/admin/users/*/messages': [{ reason?: string }, object];
  'DELETE /api/admin/users/*/oidc': [{ reason?: string }, object];
  'DELETE /api/admin/users/*/picture': [{ reason?: string }, object];
  'DELETE /api/admin/users/*/shown-name': [{ reason?: string }, object];
  'DELETE /api/admin/users/*/suspension': [{ reason?: string }, object];
  'DELETE /api/admin/users/*/tokens/*': [Empty, object];
  'DELETE /api/admin/webhooks/*': [Empty, A.Deleted];
  'DELETE /api/channels/*/addresses': [Empty, object];
  'DELETE /api/channels/*/alerts/images/*': [Empty, object];
  'DELETE /api/channels/*/alerts/sounds/*': [Empty, object];
  'DELETE /api/channels/*/artwork/*': [Empty, A.ChannelArtwork];
  'DELETE /api/channels/*/bans/*': [Empty, object];
  'DELETE /api/channels/*/broadcasts/*': [{ keep_reruns?: boolean }, object];
  'DELETE /api/channels/*/broadcasts/*/captions/*': [Empty, A.Deleted];
  'DELETE /api/channels/*/broadcasts/*/chapters': [{ at_ms: number }, object];
  'DELETE /api/channels/*/broadcasts/*/thumbnail': [Empty, A.Video];
  'DELETE /api/channels/*/clips/*': [Empty, A.Purge];
  'DELETE /api/channels/*/collections/*': [Empty, object];
  'DELETE /api/channels/*/collections/*/videos': [{ broadcasts: Array<string> }, A.BulkResult];
  'DELETE /api/channels/*/emotes/*': [Empty, object];
  'DELETE /api/channels/*/follow': [Empty, A.Following];
  'DELETE /api/channels/*/hold': [Empty, A.ChannelName];
  'DELETE /api/channels/*/imports/pending': [{ broadcasts: Array<string>;
    steps: Array<'thumbnail' | 'captions' | 'collections' | 'audience'> }, A.BulkResult];
  'DELETE /api/channels/*/pull': [Empty, A.Pull];
  'DELETE /api/channels/*/restream/*': [Empty, A.Deleted];
  'DELETE /api/channels/*/schedule/*': [Empty, A.Deleted];
  'DELETE /api/channels/*/trash/*': [Empty, object];
  'DELETE /api/channels/*/uploads/*': [Empty, object];
  'DELETE /api/channels/*/uploads/*/original': [Empty, A.Deleted];
  'DELETE /api/channels/*/webhooks/*': [Empty, A.Deleted];
  'DELETE /api/me': [{ channels?: boolean; password?: string }, object];
  'DELETE /api/me/clips/*/*': [Empty, A.Purge];
  'DELETE /api/me/factor': [{ code?: string }, A.Factor];
  'DELETE /api/me/groups/*': [Empty, A.Group];
  'DELETE /api/me/groups/*/members/*': [Empty, A.GroupDetails];
  'DELETE /api/me/invitations/*': [Empty, A.ListedInvitation];
  'DELETE /api/me/memberships/*': [Empty, A.Memberships];
  'DELETE /api/me/oidc': [Empty, object];
  'DELETE /api/me/picture': [Empty, object];
  'DELETE /api/me/positions': [Empty, object];
  'DELETE /api/me/positions/*': [Empty, object];
  'DELETE /api/me/push/*': [Empty, object];
  'DELETE /api/me/reminders/*': [Empty, A.ReminderChange];
  'DELETE /api/me/ties/channel/*': [Empty, A.Ties];
  'DELETE /api/me/ties/group/*': [Empty, A.Ties];
  'DELETE /api/me/ties/user/*': [Empty, A.Ties];
  'DELETE /api/me/tokens/*': [Empty, object];
  'DELETE /api/whip/*': [Empty, object];
  'POST /api/admin/channels': [{ name: string; owner: string; title?: string }, A.ChannelTexts];
  'POST /api/admin/channels/*': [{ title?: string; category?: string; language?: string;
    tags?: Array<string>; description?: string; owner?: string; reason?: string }, A.ChannelTexts];
  'POST /api/admin/channels/*/cut': [{ broadcast?: string; seconds?: number; from_ms?: number;
    to_ms?: number; exact?: boolean }, A.NewCut];
  'POST /api/admin/channels/*/end': [{ reason?: string; hold?: boolean }, object];
  'POST /api/admin/channels/*/key': [Empty, A.NewKey];
  'POST /api/admin/channels/*/payouts': [{ currency: string; minor: number; reference: string;
    former?: string }, object];
  'POST /api/admin/channels/*/refunds': [{ of: string; reason?: string }, A.Purchase];
  'POST /api/admin/channels/*/restream': [{ server: string; key?: string }, A.Target];
  'POST /api/admin/channels/*/schedule': [{ title: string; description?: string; start: string;
    zone: string; minutes?: number; weekly?: boolean; exceptions?: Array<string>;
    recordings?: Array<string>; loop?: boolean; record?: boolean; until?: string;
    ignores_holidays?: boolean; visibility?: 'live' | 'channel' | 'earlier';
    names_stream?: boolean }, A.ScheduledEvent];
  'POST /api/admin/channels/*/trash/*/restore': [{ reason?: string }, object];
  'POST /api/admin/encoders/*/disconnect': [Empty, object];
  'POST /api/admin/groups': [{ name: string; owner?: string }, A.GroupDetails];
  'POST /api/admin/groups/*/invitations': [{ days?: number; uses?: number; channel?: string },
    A.Invitation];
  'POST /api/admin/groups/*/members': [Blob, A.ChangedGroup];
  'POST /api/admin/invitations': [{ days?: number; uses?: number }, A.Invitation];
  'POST /api/admin/proxy-check': [{ url: string; results: object }, A.ProxyReport];
  'POST /api/admin/relays': [{ name: string; public: string; region?: string;
    upstream_region?: string; trusted?: boolean }, A.NewRelay];
  'POST /api/admin/restore': [{ stage: 'confirmed' | 'finished' }, A.RestoreState];
  'POST /api/admin/restore/payments': [Blob, object];
  'POST /api/admin/subs': [{ user: string; channel: string; key: string; tier?: number;
    months?: number; by?: string; gift?: boolean }, A.Grant];
  'POST /api/admin/subs/refund': [{ channel: string; of: string; key: string; by?: string;
    reason?: string }, A.Grant];
  'POST /api/admin/trash/channels/*/restore': [{ reason?: string }, object];
  'POST /api/admin/users': [{ name: string; display_name?: string; reuse?: boolean;
    reason?: string }, A.User];
  'POST /api/admin/users/*/password': [{ password: string; end_tokens?: boolean }, object];
  'POST /api/admin/users/*/reset': [Empty, A.ResetLink];
  'POST /api/admin/users/*/tokens': [{ name?: string; scopes?: Array<'chat' | 'read' |
    'moderate' | 'title' | 'videos' | 'captions' | 'channel' | 'account' | 'admin'>;
    days?: number }, A.NewToken];
  'POST /api/admin/webhooks': [{ url: string; format?: 'json' | 'discord' | 'slack';
    events?: Array<string>; unlisted?: boolean }, A.NewWebhook];
  'POST /api/admin/webhooks/*/enable': [Empty, A.Webhook];
  'POST /api/admin/webhooks/*/repeat': [{ delivery: string }, A.Delivery];
  'POST /api/admin/webhooks/*/test': [Empty, A.Delivery];
  'POST /api/channels': [{ name?: string; title?: string }, A.ChannelTexts];
  'POST /api/channels/*': [{ title?: string; category?: string; language?: string;
    tags?: Array<string>; description?: string }, A.ChannelTexts];
  'POST /api/channels/*/addresses': [{ seconds?: number; broadcast?: string }, A.SignedAddresses];
  'POST /api/channels/*/alerts/address': [{ renew?: boolean }, A.AlertsAddress];
  'POST /api/channels/*/audience-preview': [{ audience: 'public' | 'unlisted' | 'password' |
    'users' | 'invited' | 'subscribers'; tier?: number; password?: string; guests?: Array<string>;
    groups?: Array<string>; broadcast?: string }, A.AudiencePreview];
  'POST /api/channels/*/broadcasts/*/captions/*/cues': [{ old_start_ms?: number;
    old_text?: string; start_ms?: number; end_ms?: number; text: string }, A.Cue];
  'POST /api/channels/*/broadcasts/*/export': [Empty, A.ExportJob];
  'POST /api/channels/*/broadcasts/*/transcription': [Empty, A.Transcription];
  'POST /api/channels/*/broadcasts/*/views': [Empty, object];
  'POST /api/channels/*/bulk/delete': [{ broadcasts: Array<string>; only_trashed?: boolean;
    keep_reruns?: boolean }, A.BulkResult];
  'POST /api/channels/*/bulk/restore': [{ broadcasts: Array<string> }, A.BulkResult];
  'POST /api/channels/*/bulk/trash': [{ broadcasts: Array<string> }, A.BulkResult];
  'POST /api/channels/*/captions': [{ language: string; text: string; id?: string;
    start_ms?: number; end_ms?: number; duration_ms?: number }, object];
  'POST /api/channels/*/chat': [{ text: string; nonce?: string; reply_to?: number;
    style?: 'action' | 'announcement' }, A.PostedMessage];
  'POST /api/channels/*/clips': [{ title: string; broadcast?: string; seconds?: number;
    from_ms?: number; to_ms?: number }, A.Clip];
  'POST /api/channels/*/collections': [{ title: string; description?: string; position?: number },
    A.CollectionTexts];
  'POST /api/channels/*/collections/*/videos': [{ broadcasts: Array<string>; before?: string },
    A.BulkResult];
  'POST /api/channels/*/cut': [{ broadcast?: string; seconds?: number; from_ms?: number;
    to_ms?: number; exact?: boolean }, A.NewCut];
  'POST /api/channels/*/end': [Empty, object];
  'POST /api/channels/*/imports': [{ length: number; source?: string; title?: string;
    description?: string; date?: string; chapters?: Array<string>; pending?: Array<'thumbnail' |
    'captions' | 'collections' | 'audience'>; metadata?: string }, A.Upload];
  'POST /api/channels/*/key': [Empty, A.NewKey];
  'POST /api/channels/*/restream': [{ server: string; key?: string }, A.Target];
  'POST /api/channels/*/schedule': [{ title: string; description?: string; start: string;
    zone: string; minutes?: number; weekly?: boolean; exceptions?: Array<string>;
    recordings?: Array<string>; loop?: boolean; record?: boolean; until?: string;
    ignores_holidays?: boolean; visibility?: 'live' | 'channel' | 'earlier';
    names_stream?: boolean }, A.ScheduledEvent];
  'POST /api/channels/*/subscribe': [{ tier?: number; key: string; currency?: string; to?: string;
    count?: number; anonymous?: boolean; page?: string }, A.Redirect];
  'POST /api/channels/*/ticket': [{ password?: string; broadcast?: string; clip?: string },
    A.Issued];
  'POST /api/channels/*/tip': [{ minor: number; key: string; currency?: string; text?: string;
    anonymous?: boolean; page?: string }, A.Redirect];
  'POST /api/channels/*/transcriptions': [{ after?: string }, A.NewTranscriptions];
  'POST /api/channels/*/trash/*/restore': [Empty, object];
  'POST /api/channels/*/uploads': [Empty, A.Upload];
  'POST /api/channels/*/uploads/*/original': [{ audio_track: number }, A.Upload];
  'POST /api/channels/*/webhooks': [{ url: string; format?: 'json' | 'discord' | 'slack';
    events?: Array<string>; unlisted?: boolean }, A.NewWebhook];
  'POST /api/channels/*/webhooks/*/enable': [Empty, A.Webhook];
  'POST /api/channels/*/webhooks/*/repeat': [{ delivery: string }, A.Delivery];
  'POST /api/channels/*/webhooks/*/test': [Empty, A.Delivery];
  'POST /api/export': [{ name: string; password: string; code?: string }, A.ExportedAccount];
  'POST /api/login': [{ name: string; password: string; code?: string }, A.LoggedIn];
  'POST /api/login/code': [Empty, A.LoginCode];
  'POST /api/login/code/poll': [{ device_code: string }, A.LoggedIn];
  'POST /api/logout': [{ everywhere?: boolean }, object];
  'POST /api/me/email': [{ email: string; password?: string }, A.Email];
  'POST /api/me/factor': [{ password?: string }, A.FactorSecret];
  'POST /api/me/factor/confirm': [{ code: string }, A.Factor];
  'POST /api/me/factor/recovery': [{ password?: string }, A.Factor];
  'POST /api/me/groups': [{ name: string }, A.GroupDetails];
  'POST /api/me/groups/*/invitations': [{ days?: number; uses?: number; channel?: string },
    A.Invitation];
  'POST /api/me/groups/*/members': [Blob, A.ChangedGroup];
  'POST /api/me/guest-list': [Blob, A.GuestList];
  'POST /api/me/login-code/answer': [{ user_code: string; approve: boolean }, A.LoginAnswer];
  'POST /api/me/login-code/check': [{ user_code: string }, A.LoginRequest];
  'POST /api/me/memberships': [{ invitation: string }, A.Joined];
  'POST /api/me/oidc': [{ password?: string }, A.Redirect];
  'POST /api/me/pass': [Empty, A.Pass];
  'POST /api/me/password': [{ old?: string; password: string; end_tokens?: boolean }, A.LoggedIn];
  'POST /api/me/push': [{ endpoint: string; p256dh: string; auth: string; name?: string },
    A.Device];
  'POST /api/me/subscriptions/*/payment': [Empty, A.Redirect];
  'POST /api/me/tokens': [{ name?: string; scopes?: Array<'chat' | 'read' | 'moderate' | 'title' |
    'videos' | 'captions' | 'channel' | 'account' | 'admin'>; days?: number }, A.NewToken];
  'POST /api/multitrack/configuration': [{ authentication?: string; service?: string;
    schema_version?: string; client?: object; capabilities?: object; preferences?: object },
    A.MultitrackConfiguration];
  'POST /api/oidc/logout': [Blob, object];
  'POST /api/payments/stripe': [Blob, object];
  'POST /api/playback': [{ channel: string; mode: 'instant' | 'hls' | 'recording';
    viewing_ms?: number; stalled_ms?: number; stalls?: number; errors?: number; start_ms?: number;
    qualities?: object; weight?: number }, object];
  'POST /api/reports': [{ channel: string; user?: string; offset?: number; text?: string;
    reason: string; broadcast?: string; clip?: string; ticket?: string }, object];
  'POST /api/reports/anonymous': [{ channel: string; reason: string; broadcast?: string;
    clip?: string }, object];
  'POST /api/reset': [{ name: string }, object];
  'POST /api/reset/confirm': [{ code: string; password: string; end_tokens?: boolean }, object];
  'POST /api/signup': [{ name: string; password?: string; display_name?: string; email?: string;
    invitation?: string; setup_code?: string; consent?: boolean }, A.LoggedIn];
  'POST /api/unsubscribe': [Blob, object];
  'POST /api/verify': [{ code: string }, object];
  'PUT /api/admin/audience': [{ private: boolean }, A.SiteAudience];
  'PUT /api/admin/channels/*/address': [{ address: string; reason?: string }, object];
  'PUT /api/admin/channels/*/audience': [{ audience: 'public' | 'unlisted' | 'password' |
    'users' | 'invited' | 'subscribers'; tier?: number; password?: string; guests?: Array<string>;
    groups?: Array<string>; applies_to?: 'new' | 'all'; with_events?: boolean },
    A.AudienceSettings];
  'PUT /api/admin/channels/*/audience/*': [{ audience: 'public' | 'unlisted' | 'password' |
    'users' | 'invited' | 'subscribers'; tier?: number; password?: string; guests?: Array<string>;
    groups?: Array<string>; running?: boolean; publish?: boolean; applies_to?: 'new' | 'all' |
    'stream' | 'same'; with_events?: boolean }, A.AudienceSettings];
  'PUT /api/admin/channels/*/broadcasts/*/captions/*': [Blob, A.NewCaptions];
  'PUT /api/admin/channels/*/broadcasts/*/details': [{ title?: string; date?: string;
    description?: string; thumbnail_ms?: number }, A.Video];
  'PUT /api/admin/channels/*/ladder': [{ ladder: string }, object];
  'PUT /api/admin/channels/*/languages': [{ languages: string }, object];
  'PUT /api/admin/channels/*/placeholder': [{ placeholder?: boolean }, object];
  'PUT /api/admin/channels/*/pull': [{ address?: string; paused?: boolean }, A.Pull];
  'PUT /api/admin/channels/*/schedule/*': [{ title: string; description?: string; start: string;
    zone: string; minutes?: number; weekly?: boolean; exceptions?: Array<string>;
    recordings?: Array<string>; loop?: boolean; record?: boolean; until?: string;
    ignores_holidays?: boolean; visibility?: 'live' | 'channel' | 'earlier';
    names_stream?: boolean }, A.ScheduledEvent];
  'PUT /api/admin/channels/*/settings': [{ ladder?: string; languages?: string;
    placeholder?: boolean; encode?: string; prices?: string; shown_name?: string;
    chat_rules?: string; no_recording?: boolean; embed_sites?: string; paywall_preview?: boolean;
    alert_follow?: string; alert_follow_text?: string; alert_sub?: string; alert_sub_text?: string;
    alert_gift?: string; alert_gift_text?: string; alert_tip?: string; alert_tip_text?: string;
    alert_raid?: string; alert_raid_text?: string; tier1_name?: string; tier1_text?: string;
    tier2_name?: string; tier2_text?: string; tier3_name?: string; tier3_text?: string;
    recorded_track?: string; restream_track?: string; chat_off?: boolean; auto_captions?: string },
    A.ChannelForm];
  'PUT /api/admin/channels/*/storage': [{ quota_mib?: number; retain_days?: number;
    retain_mib?: number; clips?: boolean }, A.StorageUse];
  'PUT /api/admin/channels/*/suspension': [{ reason?: string }, object];
  'PUT /api/admin/channels/*/trash/*': [{ reason?: string }, object];
  'PUT /api/admin/groups/*': [{ name: string }, A.GroupDetails];
  'PUT /api/admin/groups/*/members': [Blob, A.ChangedGroup];
  'PUT /api/admin/relays/*/drain': [{ reason?: string }, object];
  'PUT /api/admin/relays/*/trust': [{ reason?: string }, object];
  'PUT /api/admin/site/cover': [Blob, A.Cover];
  'PUT /api/admin/site/logo': [Blob, A.Logo];
  'PUT /api/admin/site/pages/*': [Blob, A.SitePage];
  'PUT /api/admin/site/settings': [{ name?: string; color?: string; welcome?: string;
    home_channel?: string; signup?: string; streamers?: string; group_signup?: string;
    sso_accounts?: string; channels_per_user?: string; quota_mib?: string; account_mib?: string;
    prices?: string; share_percent?: string; own_price_min_percent?: string;
    own_price_max_percent?: string; categories?: string; category_choice?: string;
    purpose?: string }, A.SiteSettings];
  'PUT /api/admin/users/*/role': [{ role: '' | 'staff' | 'operator' }, object];
  'PUT /api/admin/users/*/suspension': [{ reason?: string }, object];
  'PUT /api/channels/*/address': [{ address: string }, object];
  'PUT /api/channels/*/alerts/images/*': [Blob, object];
  'PUT /api/channels/*/alerts/sounds/*': [Blob, object];
  'PUT /api/channels/*/artwork/*': [Blob, A.ChannelArtwork];
  'PUT /api/channels/*/audience': [{ audience: 'public' | 'unlisted' | 'password' | 'users' |
    'invited' | 'subscribers'; tier?: number; password?: string; guests?: Array<string>;
    groups?: Array<string>; applies_to?: 'new' | 'all'; with_events?: boolean },
    A.AudienceSettings];
  'PUT /api/channels/*/audience/*': [{ audience: 'public' | 'unlisted' | 'password' | 'users' |
    'invited' | 'subscribers'; tier?: number; password?: string; guests?: Array<string>;
    groups?: Array<string>; running?: boolean; publish?: boolean; applies_to?: 'new' | 'all' |
    'stream' | 'same'; with_events?: boolean }, A.AudienceSettings];
  'PUT /api/channels/*/bans/*': [{ seconds?: number; reason?: string }, object];
  'PUT /api/channels/*/broadcasts/*/captions/*': [Blob, A.NewCaptions];
  'PUT /api/channels/*/broadcasts/*/chapters': [{ chapters: Array<string> }, object];
  'PUT /api/channels/*/broadcasts/*/details': [{ title?: string; date?: string;
    description?: string; thumbnail_ms?: number }, A.Video];
  'PUT /api/channels/*/broadcasts/*/thumbnail': [Blob, A.Video];
  'PUT /api/channels/*/broadcasts/*/title': [{ title: string }, object];
  'PUT /api/channels/*/bulk/audience': [{ broadcasts: Array<string>; audience: 'public' |
    'unlisted' | 'password' | 'users' | 'invited' | 'subscribers'; tier?: number; password?: string;
    guests?: Array<string>; groups?: Array<string>; publish?: boolean }, A.BulkResult];
  'PUT /api/channels/*/collections/*': [{ title?: string; description?: string;
    position?: number }, A.CollectionTexts];
  'PUT /api/channels/*/emotes/*': [Blob, object];
  'PUT /api/channels/*/follow': [Empty, A.Following];
  'PUT /api/channels/*/goal': [{ title?: string; minor?: number; currency?: string }, object];
  'PUT /api/channels/*/holidays': [{ holidays: Array<string> }, A.HolidayList];
  'PUT /api/channels/*/ladder': [{ ladder: string }, object];
  'PUT /api/channels/*/languages': [{ languages: string }, object];
  'PUT /api/channels/*/placeholder': [{ placeholder?: boolean }, object];
  'PUT /api/channels/*/pull': [{ address?: string; paused?: boolean }, A.Pull];
  'PUT /api/channels/*/restream/*': [{ paused?: boolean }, object];
  'PUT /api/channels/*/roles/*': [{ role: '' | 'vip' | 'moderator' | 'editor' }, object];
  'PUT /api/channels/*/schedule/*': [{ title: string; description?: string; start: string;
    zone: string; minutes?: number; weekly?: boolean; exceptions?: Array<string>;
    recordings?: Array<string>; loop?: boolean; record?: boolean; until?: string;
    ignores_holidays?: boolean; visibility?: 'live' | 'channel' | 'earlier';
    names_stream?: boolean }, A.ScheduledEvent];
  'PUT /api/channels/*/schedule/*/reminder': [Empty, A.ReminderChange];
  'PUT /api/channels/*/settings': [{ ladder?: string; languages?: string; placeholder?: boolean;
    encode?: string; prices?: string; shown_name?: string; chat_rules?: string;
    no_recording?: boolean; embed_sites?: string; paywall_preview?: boolean; alert_follow?: string;
    alert_follow_text?: string; alert_sub?: string; alert_sub_text?: string; alert_gift?: string;
    alert_gift_text?: string; alert_tip?: string; alert_tip_text?: string; alert_raid?: string;
    alert_raid_text?: string; tier1_name?: string; tier1_text?: string; tier2_name?: string;
    tier2_text?: string; tier3_name?: string; tier3_text?: string; recorded_track?: string;
    restream_track?: string; chat_off?: boolean; auto_captions?: string }, A.ChannelForm];
  'PUT /api/channels/*/storage': [{ retain_days?: number; retain_mib?: number; clips?: boolean },
    A.StorageUse];
  'PUT /api/channels/*/trash/*': [Empty, object];
  'PUT /api/me/groups/*': [{ name: string }, A.GroupDetails];
  'PUT /api/me/groups/*/members': [Blob, A.ChangedGroup];
  'PUT /api/me/history': [{ enabled: boolean }, object];
  'PUT /api/me/language': [{ language: string }, object];
  'PUT /api/me/notifications': [{ live_push?: boolean; live_email?: boolean }, A.NotifyBy];
  'PUT /api/me/payout': [{ details: string; password?: string }, A.Payee];
  'PUT /api/me/picture': [Blob, object];
  'PUT /api/me/positions/*': [{ channel: string; position_ms: number; duration_ms: number },
    object];
  'PUT /api/me/shown-name': [{ shown_name: string }, object];
  'PUT /api/me/subscriptions/*': [{ renews?: boolean; tier?: number; minor?: number }, object];
  'PUT /api/me/ties/channel/*': [{ answer: 'accepted' | 'refused' }, A.Ties];
  'PUT /api/me/ties/group/*': [{ answer: 'accepted' | 'refused' }, A.Ties];
  'PUT /api/me/ties/user/*': [{ answer: 'refused' }, A.Ties];
}

// <!-- end -->
