// The chat with room to work: held messages, modes, filters, a user's card, and the log.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { isOff } from '../app/features';
import { useLoaded, useTitle } from '../app/hooks';
import type { Place } from '../app/router';
import { useUser } from '../app/use_user';
import { Card } from '../chat/card';
import { useChatOff } from '../chat/off';
import type { ChatPanel } from '../chat/panel';
import { nameOf } from '../chat/text';
import { Filters } from '../desk/filters';
import { Held } from '../desk/held';
import { Log } from '../desk/log';
import { EmergencySwitches, Modes } from '../desk/modes';
import { Watched } from '../desk/watched';
import { channel } from '../net/api';
import { Field } from '../parts/field';
import { CustomForm } from '../parts/form';
import { later } from '../parts/later';
import { Room } from '../parts/room';
import { t, withTexts } from '../text';
import '../style/desk.css';

const DeskSpeakers = later(
  async () => (await withTexts('desk_speakers', import('../stage/desk_speakers'))).DeskSpeakers,
  () => null,
);

function Person({ panel }: { panel: ChatPanel }) {
  const room = panel.state;
  const card = room.card.value;
  const title = useRef<HTMLHeadingElement>(null);
  useLayoutEffect(() => title.current?.focus(), [card]);
  return (
    <section class="box stack">
      <CustomForm
        class="inline"
        button={false}
        isDisposable
        send={({ user }) => ({ ok: true, value: nameOf(user) })}
        done={(user) => {
          room.card.value = { user };
        }}
      >
        <Field
          label={t.findUser}
          name="user"
          required
          pattern="\s*@?\w{2,25}\s*"
          autocapitalize="none"
        />
        <button class="btn">{t.show}</button>
      </CustomForm>
      {card && (
        <>
          <h2 ref={title} tabIndex={-1}>
            {card.user}
          </h2>
          <Card key={card.user} room={room} {...card} report={panel.report} />
        </>
      )}
    </section>
  );
}

export default function Moderate({ name }: Place) {
  useTitle(`${t.moderate}: ${name}`);
  useUser();
  const known = useLoaded(async () => (await channel(name)) ?? null, name).value;
  const isChatOff = useChatOff(known);
  const [panel, setPanel] = useState<ChatPanel>();
  const room = panel?.state.moderates.value ? panel.state : undefined;
  return (
    <main id="main" tabIndex={-1}>
      <EmergencySwitches room={room} />
      <div class="desk">
        <Watched name={name} known={known ?? undefined} />
        <div class="rules stack">
          {room ? (
            <>
              {!isOff('stage') && <DeskSpeakers channel={name} />}
              <Held room={room} />
              <Modes room={room} />
              <Filters room={room} />
            </>
          ) : (
            panel?.state.you.value && (
              <p class="note err" role="alert">
                {t.notModerator}
              </p>
            )
          )}
        </div>
        <Room
          channel={name}
          owner={known?.owner ?? ''}
          isOff={isChatOff}
          options={{ hasCards: true, panel: setPanel }}
        />
        <div class="stack">
          {panel && room && (
            <>
              <Person panel={panel} />
              <Log room={room} />
            </>
          )}
        </div>
      </div>
    </main>
  );
}
