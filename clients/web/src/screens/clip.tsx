// A clip.
import { ago } from '../app/format';
import { useLoaded, useTitle } from '../app/hooks';
import { go, type Place } from '../app/router';
import { me } from '../app/session';
import { toast } from '../app/toast';
import { useEditor } from '../app/use_editor';
import * as api from '../net/api';
import { withTicket } from '../net/tickets';
import { ChannelAvatar, ChannelName } from '../parts/channel_identity';
import { Empty, NoAnswer } from '../parts/empty';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { ReportButton } from '../parts/report';
import { ShareButton } from '../parts/share';
import { useThanks } from '../parts/thanks';
import { Stage, StageMessage } from '../player/stage';
import { Clips } from '../recording/clips';
import { useClipPlayhead } from '../recording/playhead';
import { t } from '../text';
import { startOf } from '../text/forms';
import { Transcript } from '../transcript/later';

export default function OneClip({ name, id, query }: Place) {
  useThanks(query);
  const { value, failed, again } = useLoaded(
    () => Promise.all([api.clip(name, id), api.channel(name)]),
    id,
  );
  const [clip, channel] = value ?? [];
  const mayDelete = useEditor(name, channel?.owner) || me.value?.role === 'operator';
  const toChannel = (
    <a class="btn" href={`/${name}`}>
      {t.toChannel}
    </a>
  );
  const playhead = useClipPlayhead(name, id);
  const asked = startOf(query.get('t') ?? '');
  const start = asked < (clip?.duration_ms ?? 0) / 1000 ? asked : undefined;
  const tracks = clip?.captions?.filter((track) => track.cues > 0) ?? [];
  useTitle(clip?.title);
  const remove = async () => {
    if (!confirm(t.deleteClipSure)) return;
    const answer = await api.ask(
      'DELETE',
      mayDelete ? `/api/channels/${name}/clips/${id}` : `/api/me/clips/${name}/${id}`,
    );
    toast(answer.ok ? t.deleted : explain(answer));
    if (answer.ok) go(`/${name}`);
  };
  const withoutClip = () => {
    if (value)
      return (
        <Empty title={t.noClip} level={1}>
          {toChannel}
        </Empty>
      );
    return failed ? <NoAnswer again={again} /> : <StageMessage title={t.loading} isBusy />;
  };
  return (
    <main class="page" id="main" tabIndex={-1}>
      {clip && (
        <div class="side">
          <div class="stack">
            <div class="frame">
              <Stage
                url={clip.playlist}
                live={false}
                channel={name}
                thumbnail={clip.thumbnail}
                about={{ title: clip.title || t.clip, page: `/${name}/clip/${id}` }}
                start={start}
                asked={start}
              />
            </div>
            <h1 dir="auto">{clip.title || t.clip}</h1>
            <div class="row wrap">
              <p class="muted">
                {t.clippedBy(clip.by || name)} · {ago(clip.created_ms)}
              </p>
              <span class="grow" />
              <a class="btn main" href={withTicket(clip.download)} download>
                <Icon name="dl" />
                {t.downloadMp4}
              </a>
              <ShareButton
                path={clip.page}
                embed={`/embed/${name}/clip-${id}`}
                playlist={clip.playlist}
                title={clip.title}
              />
              {mayDelete || me.value?.user === clip.by ? (
                <button type="button" class="btn danger" onClick={() => void remove()}>
                  <Icon name="bin" />
                  {t.delete}
                </button>
              ) : (
                <ReportButton channel={name} clip={clip.clip} />
              )}
            </div>
            <div class="box row wrap">
              <ChannelAvatar name={name} of={channel} size="l" />
              <strong>
                <ChannelName name={name} of={channel} />
              </strong>
              <span class="grow" />
              {toChannel}
              {clip.broadcast && (
                <a
                  class="btn"
                  href={`/${name}/vod/${clip.broadcast}?t=${Math.floor(clip.from_ms / 1000)}`}
                >
                  {t.wholeBroadcast}
                </a>
              )}
            </div>
          </div>
          <div class="stack wide-gap">
            {tracks.length > 0 && (
              <section class="stack clip-transcript">
                <h2>{t.transcript}</h2>
                <Transcript
                  path={`/api/channels/${name}/clips/${id}`}
                  tracks={tracks}
                  playhead={playhead}
                />
              </section>
            )}
            <section class="stack">
              <h2>{t.moreClips}</h2>
              <Clips channel={name} without={id} />
            </section>
          </div>
        </div>
      )}
      {!clip && withoutClip()}
    </main>
  );
}
