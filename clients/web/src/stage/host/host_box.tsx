// The stage on the studio's first page. The talk and the dialogs load when they are needed.
import { useLayoutEffect, useState } from 'preact/hooks';
import { toast } from '../../app/toast';
import { Dialog } from '../../parts/dialog';
import { Icon } from '../../parts/icon';
import { later } from '../../parts/later';
import { shownStage, talkChannel } from '../../studio/state';
import { t, withTexts } from '../../text';
import { useFocusKept } from '../focus';
import { changeStage, useStage } from '../requests';

const Loading = () => <p class="muted">{t.loading}</p>;
const loadOpenStage = () => withTexts('open_stage', import('./open_stage'));
const OpenStage = later(async () => (await loadOpenStage()).OpenStage, Loading);
const Invitations = later(
  async () => (await withTexts('stage_links', import('./stage_links'))).StageLinks,
  Loading,
);
const ObsSources = later(
  async () => (await withTexts('obs_sources', import('./obs_sources'))).ObsSources,
  Loading,
);

export function HostBox({ channel }: { channel: string }) {
  const { stage, again } = useStage(channel);
  const [dialog, showDialog] = useState<'invite' | 'obs'>();
  const isTalking = talkChannel.value === channel;
  const isOpen = isTalking || Boolean(stage?.open);
  useLayoutEffect(() => {
    shownStage.value = channel;
    return () => (shownStage.value = undefined);
  }, [channel]);
  // When the talk ends, the stage may have been closed elsewhere.
  useLayoutEffect(() => (isTalking ? again : undefined), [isTalking]);
  const toggle = async () => {
    if (isOpen && !confirm(t.stageCloseSure)) return;
    const loaded = await loadOpenStage().catch(() => undefined);
    if (!loaded) return toast(t.problems.no_answer!);
    if (!(await changeStage(channel, { open: !isOpen }))) return;
    if (!isOpen) await loaded.joinTalk(channel);
    else if (talkChannel.peek() === channel) loaded.leaveTalk();
    again();
  };
  return (
    <section ref={useFocusKept()} class="box stack host-box" aria-label={t.stageTitle}>
      <div class="row wrap">
        <h2 class="grow" tabIndex={-1} data-focus-home>
          {t.stageTitle}
        </h2>
        <button type="button" class={isOpen ? 'btn danger' : 'btn'} onClick={() => void toggle()}>
          {isOpen ? t.stageClose : t.stageOpen}
        </button>
      </div>
      {!isOpen && <p class="muted small when-preparing">{t.stageText}</p>}
      <div class={isOpen ? 'row wrap' : 'row wrap when-preparing'}>
        <button
          type="button"
          class="btn"
          aria-haspopup="dialog"
          onClick={() => showDialog('invite')}
        >
          <Icon name="plus" />
          {t.stageInvite}
        </button>
        <button type="button" class="btn" aria-haspopup="dialog" onClick={() => showDialog('obs')}>
          <Icon name="screen" />
          {t.stageObs}
        </button>
      </div>
      {isOpen && <OpenStage channel={channel} stage={stage} changed={again} />}
      {dialog && (
        <Dialog
          title={dialog === 'invite' ? t.stageInvite : t.stageObs}
          close={() => showDialog(undefined)}
        >
          {dialog === 'invite' ? (
            <Invitations channel={channel} />
          ) : (
            <ObsSources channel={channel} />
          )}
        </Dialog>
      )}
    </section>
  );
}
