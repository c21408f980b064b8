// Runs the tasks of the set-up, and shows which of them are done if one fails.
import { useEffect, useState } from 'preact/hooks';
import { go } from '../app/router';
import { brand } from '../brand/brand';
import { site } from '../net/api';
import { Icon } from '../parts/icon';
import { Problem, type Why } from '../parts/problem';
import { t } from '../text';
import type { Task } from './tasks';

const STEPS = '/-/admin/steps';

async function finish(): Promise<void> {
  const known = await site().catch(() => undefined);
  if (known?.settings) brand.value = known.settings;
  go(STEPS, 'replace');
}

export function Progress({ tasks }: { tasks: Task[] }) {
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
  useEffect(() => void runRest(), []);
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
          <button type="button" class="btn main" onClick={() => void runRest()}>
            {t.setupAgain}
          </button>
          <a class="btn" href={STEPS}>
            {t.firstSteps}
          </a>
        </>
      )}
    </>
  );
}
