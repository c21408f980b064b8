// The overlays for OBS: their URLs, and the design of each kind of alert.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { audienceOf, isProtected } from '../audience/result';
import { useRoom } from '../chat/hooks';
import { Designs } from '../overlay/designs';
import { DesignForm } from '../overlay/studio/design_form';
import { Links } from '../overlay/studio/links';
import { KINDS, type Kind } from '../overlay/wording';
import { CardsLoading } from '../parts/cards_loading';
import { Tabs } from '../parts/tabs';
import { t } from '../text';
import { WaitingNote } from '../upgrade/note';
import { TestAlert } from './test_alert';
import '../overlay/studio/studio.css';

/** It throws, so that it is tried again. A form with defaults would overwrite the real design. */
async function loadDesigns(channel: string): Promise<Designs> {
  const designs = new Designs(channel, null);
  await designs.refresh();
  if (!designs.kinds.follow) throw new Error('the designs are unavailable');
  return designs;
}

export function AlertsPage({ channel }: { channel: string }) {
  const room = useRoom(channel);
  const needsKey = useLoaded(() => audienceOf(channel, 'live').then(isProtected), channel).value;
  const designs = useLoaded(() => loadDesigns(channel), channel).value;
  const [chosen, choose] = useState('follow');
  const test = (kind?: Kind) =>
    room && <TestAlert room={room} needsKey={needsKey !== false} kind={kind} />;
  const tabs = KINDS.map((kind) => ({
    id: kind,
    title: t.alertKinds[kind],
    content: designs ? (
      <DesignForm key={kind} channel={channel} kind={kind} designs={designs} test={test(kind)} />
    ) : (
      <CardsLoading n={2} />
    ),
  }));
  return (
    <div class="stack wide-gap">
      <Links channel={channel} needsKey={needsKey} test={test()} />
      <section class="box stack">
        <h2>{t.alertDesign}</h2>
        <WaitingNote version="0.6" />
        <Tabs label={t.alertDesign} tabs={tabs} chosen={chosen} choose={choose} />
      </section>
    </div>
  );
}
