// Runs the tasks of the set-up, and shows which of them are done if one fails.
import { useEffect, useState } from 'preact/hooks';
import { go } from '../app/router';
import { brand } from '../brand/brand';
import { site } from '../net/api';
import { CustomForm, type Values } from '../parts/form';
import { Icon } from '../parts/icon';
import { Problem, type Why } from '../parts/problem';
import { t } from '../text';
import { ChannelField, ShownNameField, type Organisation } from './organisation';
import type { Preset } from './purposes';
import { tasksOf } from './tasks';

const STEPS = '/-/admin/steps';

async function finish(): Promise<void> {
  const known = await site().catch(() => undefined);
  if (known?.settings) brand.value = known.settings;
  go(STEPS, 'replace');
}

interface Props {
  preset: Preset;
  user: string;
  organisation: Organisation | undefined;
}

export function Progress({ preset, user, organisation: typed }: Props) {
  const [organisation, setOrganisation] = useState(typed);
  const [attempts, setAttempts] = useState(0);
  const tasks = tasksOf(preset, user, organisation);
  const [done, setDone] = useState(0);
  const [problem, setProblem] = useState<Why>();
  const runRest = async () => {
    setProblem(undefined);
    for (const task of tasks.slice(done)) {
      const answer = await task.run();
      if (!answer.ok) return setProblem(answer);
      setDone((count) => count + 1);
    }
    await finish();
  };
  useEffect(() => void runRest(), [attempts]);
  // The site may have refused a name, which can then be corrected.
  const retry = ({ channel, shown_name: shownName }: Values) => {
    const corrected = {
      ...(channel && { channel: channel.toLowerCase() }),
      ...(shownName && { shownName }),
    };
    setOrganisation(organisation && { ...organisation, ...corrected });
    setAttempts(attempts + 1);
    return undefined;
  };
  const failed = tasks[done]?.name;
  return (
    <>
      <p role="status">{problem ? t.setupUnfinished : t.wait}</p>
      <ol class="list box">
        {tasks.map(({ name }, i) => (
          <li key={name}>
            {i < done ? <Icon name="check" class="good" /> : <Icon name="clock" class="muted" />}
            <span class="grow">{t.setupTasks[name]}</span>
            <span class="muted">{i < done ? t.stepDone : t.stepOpen}</span>
          </li>
        ))}
      </ol>
      {problem && (
        <>
          <Problem why={problem} />
          <CustomForm button={t.setupAgain} send={retry} isDisposable>
            {organisation && failed === 'channel' && <ChannelField value={organisation.channel} />}
            {failed === 'organisation' && <ShownNameField value={organisation?.shownName} />}
          </CustomForm>
          <a class="btn" href={STEPS}>
            {t.firstSteps}
          </a>
        </>
      )}
    </>
  );
}
