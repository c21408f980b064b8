// The answer to /help: the commands that this user may give.
import { t } from '../../text';
import type { InRoom } from '../hooks';
import { COMMANDS, mayUse } from './table';
import { usageOf } from './words';

export function Help({ room }: InRoom) {
  return (
    <div class="stack" tabIndex={0} role="group" aria-label={t.slashCommands}>
      <dl class="commands">
        {COMMANDS.filter((command) => mayUse(command, room.you.value?.role)).map((command) => (
          <div key={command.name}>
            <dt>
              <code dir="ltr">{usageOf(command)}</code>
            </dt>
            <dd class="muted">{t.slashAbout[command.about]}</dd>
          </div>
        ))}
      </dl>
      <p class="muted small">{t.slashHint}</p>
    </div>
  );
}
