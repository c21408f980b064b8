// A channel's name, pictures and URL.
import { useId, useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { me } from '../app/session';
import { ask, type Artwork, type Channel, type ChannelForm } from '../net/api';
import { onCurrent } from '../net/nodes';
import { CardsLoading } from '../parts/cards_loading';
import { Field } from '../parts/field';
import { Form } from '../parts/form';
import { PictureForm } from '../parts/picture_form';
import { Problem } from '../parts/problem';
import { t } from '../text';
import { WaitingNote } from '../upgrade/note';

interface PictureProps {
  channel: Channel;
  kind: keyof Artwork;
  title: string;
  hint: string;
}

function PictureBox({ channel, kind, title, hint }: PictureProps) {
  const id = useId();
  const [url, show] = useState(channel.artwork?.[kind]);
  return (
    <section class="box stack" aria-labelledby={id}>
      <h2 id={id}>{title}</h2>
      {kind === 'avatar' && <WaitingNote version="0.5" />}
      <PictureForm
        stored={url && <img class={`artwork ${kind}`} src={onCurrent(url)} alt={title} />}
        class={`artwork ${kind}`}
        hint={hint}
        send={(method, file) => ask(method, `/api/channels/${channel.name}/artwork/${kind}`, file)}
        done={(answer) => show(answer.artwork[kind])}
      />
    </section>
  );
}

function NameBox({ channel }: { channel: string }) {
  const path = `/api/channels/${channel}/settings` as const;
  const answer = useLoaded(() => ask<ChannelForm>('GET', path), path).value;
  const stored = answer?.ok ? answer.value.settings.shown_name : undefined;
  if (typeof stored !== 'string') return null;
  return (
    <Form class="box stack" method="PUT" path={path} fixed={{ shown_name: '' }}>
      <WaitingNote version="0.5" />
      <Field
        label={t.channelOwnName}
        hint={t.channelOwnNameHint}
        name="shown_name"
        dir="auto"
        defaultValue={stored}
      />
    </Form>
  );
}

function AddressBox({ channel }: { channel: Channel }) {
  const [address, moved] = useState(channel.address ?? channel.name);
  const done = (answer: { address: string }) => moved(answer.address);
  return (
    <section class="box stack">
      <h2>{t.channelAddress}</h2>
      <p class="one">
        <a href={`/${channel.name}`} dir="ltr">
          {location.host}/{address}
        </a>
      </p>
      <Form method="PUT" path={`/api/channels/${channel.name}/address`} done={done}>
        <Field
          label={t.newChannelAddress}
          hint={t.channelAddressHint}
          name="address"
          pattern="\s*\w{2,25}\s*"
          autocapitalize="none"
          spellcheck={false}
          required
        />
      </Form>
    </section>
  );
}

export function Look({ channel: name }: { channel: string }) {
  const answer = useLoaded(() => ask<Channel>('GET', `/api/channels/${name}`), name).value;
  if (!answer) return <CardsLoading n={2} />;
  if (!answer.ok) return <Problem why={answer} />;
  const channel = answer.value;
  return (
    <div class="cols">
      <div class="stack wide-gap">
        <NameBox channel={name} />
        <PictureBox
          channel={channel}
          kind="avatar"
          title={t.channelPicture}
          hint={t.channelPictureHint}
        />
        {me.value?.user === channel.owner && <AddressBox channel={channel} />}
      </div>
      <div class="stack wide-gap">
        <PictureBox
          channel={channel}
          kind="banner"
          title={t.channelBanner}
          hint={t.channelBannerHint}
        />
        <PictureBox
          channel={channel}
          kind="offline"
          title={t.offlinePicture}
          hint={t.offlinePictureHint}
        />
      </div>
    </div>
  );
}
