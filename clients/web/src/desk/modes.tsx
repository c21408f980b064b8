// All settings of a room.
import { useAct, type InRoom } from '../chat/hooks';
import { settings } from '../chat/settings';
import { Switch } from '../parts/field';
import { t } from '../text';

const EMERGENCY = ['paused', 'no_links'];

function Controls({ room, isEmergency }: InRoom & { isEmergency: boolean }) {
  const { act, problem } = useAct(room);
  return (
    <>
      {settings()
        .filter(({ name }) => EMERGENCY.includes(name) === isEmergency)
        .map(({ name, label, choices, text }) => {
          const now = room.settings.value[name] ?? 0;
          const set = (value: number) => void act({ type: 'set', setting: name, value });
          return name in t.modes ? (
            <Switch key={name} isOn={now !== 0} change={(on) => set(Number(on))}>
              {label}
            </Switch>
          ) : (
            <select
              key={name}
              aria-label={label}
              value={now}
              onChange={(e) => set(Number(e.currentTarget.value))}
            >
              {[...new Set([...choices, now])].map((value) => (
                <option key={value} value={value}>
                  {text(value)}
                </option>
              ))}
            </select>
          );
        })}
      {problem}
    </>
  );
}

/** They stay at the top of the window, however long the lists are. */
export function EmergencySwitches({ room }: Partial<InRoom>) {
  return <div class="emergency">{room && <Controls room={room} isEmergency />}</div>;
}

export function Modes({ room }: InRoom) {
  return (
    <section class="box stack tight">
      <h2>{t.modesTitle}</h2>
      <Controls room={room} isEmergency={false} />
    </section>
  );
}
