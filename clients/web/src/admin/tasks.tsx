// The work that runs or is queued on all nodes. Kinds, errors and the waits of running work are
// the nodes' words, as in `weir tasks`.
import { useState } from 'preact/hooks';
import { day, number, since } from '../app/format';
import { useLoaded } from '../app/hooks';
import { ask, type NodeWork, type Task, type TaskList, type TaskTotal } from '../net/api';
import { Icon } from '../parts/icon';
import { Problem } from '../parts/problem';
import { t } from '../text';

const REFRESH_MS = 5000;
const MINUTE_MS = 60_000;
const NAME_LENGTH_MAX = 25;

function age(ms: number): string {
  return ms < MINUTE_MS ? t.withUnit(number(Math.floor(ms / 1000)), t.seconds) : since(0, ms);
}

function Words({ text }: { text: string }) {
  return <bdi lang="en">{text}</bdi>;
}

function WaitsFor({ what }: { what: string }) {
  return (
    <>
      {t.taskWaitsFor} {t.taskWaits[what] ?? <Words text={what} />}
    </>
  );
}

function Totals({ totals }: { totals: TaskTotal[] }) {
  return (
    <div class="box table" role="group" tabIndex={0} aria-label={t.taskKind}>
      <table>
        <thead>
          <tr>
            <th>{t.taskKind}</th>
            <th>{t.taskPhases.running}</th>
            <th>{t.tasksQueued}</th>
            <th>{t.tasksFailing}</th>
          </tr>
        </thead>
        <tbody>
          {totals.map(({ kind, running, queued, failing }) => (
            <tr key={kind}>
              <th scope="row">
                <Words text={kind} />
              </th>
              <td class="num">{number(running)}</td>
              <td class="num">{number(queued)}</td>
              <td class={failing > 0 ? 'num warm' : 'num'}>{number(failing)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function TaskRow({ task }: { task: Task }) {
  return (
    <li class="wrap">
      <div class="grow">
        <p>
          <strong>
            <Words text={task.kind} />
          </strong>{' '}
          <bdi>{task.channel}</bdi>
        </p>
        <p class="muted small">
          <bdi>{task.node}</bdi> · {t.taskAge(age(task.age_ms))}
          {task.waits_for !== null && (
            <>
              {' · '}
              <WaitsFor what={task.waits_for} />
            </>
          )}
          {task.next_attempt_ms !== null && ` · ${t.taskNextAttempt(day(task.next_attempt_ms))}`}
        </p>
        {task.failures > 0 && (
          <p class="warm small">
            {t.taskFailures(number(task.failures))}
            {task.error !== null && (
              <>
                {' · '}
                <Words text={task.error} />
              </>
            )}
          </p>
        )}
      </div>
      <strong class={task.phase === 'running' ? 'good' : 'muted'}>
        {t.taskPhases[task.phase]}
        {task.percent !== null && ` · ${number(task.percent)} %`}
      </strong>
    </li>
  );
}

function OtherWork({ node }: { node: NodeWork }) {
  const requests = Object.entries(node.requests);
  if (node.routines.length === 0 && requests.length === 0) return null;
  return (
    <section class="box stack">
      <h2>{t.otherWorkOf(node.name)}</h2>
      {node.routines.map(({ name, count, age_ms: ms, waits_for: what }) => (
        <p class="small" key={`${name} ${what}`}>
          <Words text={name} />
          {count > 1 && ` × ${number(count)}`}{' '}
          <span class="muted">
            {t.taskAge(age(ms))} · <WaitsFor what={what} />
          </span>
        </p>
      ))}
      {requests.map(([what, count]) => (
        <p class="small" key={what}>
          {t.waitingRequests(number(count))}{' '}
          <span class="muted">
            <WaitsFor what={what} />
          </span>
        </p>
      ))}
    </section>
  );
}

function MissingNode({ name, problem }: { name: string; problem: string }) {
  return (
    <p class="note warn">
      <Icon name="warn" />
      <span>
        {t.tasksMissing(name)} <Words text={problem} />
      </span>
    </p>
  );
}

function Overview({ list: { tasks, totals, nodes, more } }: { list: TaskList }) {
  return (
    <>
      {nodes.map(
        ({ name, problem }) => problem && <MissingNode key={name} name={name} problem={problem} />,
      )}
      {totals.length > 0 && <Totals totals={totals} />}
      <div class="box" id="tasks" style={{ overflowWrap: 'anywhere' }}>
        {tasks.length === 0 ? (
          <p class="muted">{t.noTasks}</p>
        ) : (
          <ul class="list">
            {tasks.map((task) => (
              <TaskRow key={`${task.kind} ${task.channel} ${task.id}`} task={task} />
            ))}
          </ul>
        )}
        {more && <p class="muted">{t.moreTasks}</p>}
      </div>
      {nodes.map((node) => (
        <OtherWork key={node.name} node={node} />
      ))}
    </>
  );
}

export function Tasks() {
  const [kind, chooseKind] = useState('');
  const [channel, find] = useState('');
  const filters = Object.entries({ kind, channel: channel.trim().toLowerCase() });
  const query = new URLSearchParams(filters.filter(([, text]) => text !== ''));
  const path = `/api/admin/tasks?${query}`;
  const { value } = useLoaded(() => ask<TaskList>('GET', path), path, REFRESH_MS, undefined, true);
  const present = value?.ok ? value.value.totals.map((total) => total.kind) : [];
  const kinds = [...new Set([...present, kind])].filter((name) => name !== '');
  return (
    <div class="stack wide-gap">
      <div class="row wrap">
        <select
          class="find"
          aria-label={t.taskKind}
          value={kind}
          onChange={(e) => chooseKind(e.currentTarget.value)}
        >
          <option value="">{t.allTaskKinds}</option>
          {kinds.map((name) => (
            <option key={name} value={name} lang="en">
              {name}
            </option>
          ))}
        </select>
        <input
          type="search"
          class="find"
          aria-label={t.findChannel}
          placeholder={t.findChannel}
          autocapitalize="none"
          maxLength={NAME_LENGTH_MAX}
          value={channel}
          onInput={(e) => find(e.currentTarget.value)}
        />
      </div>
      {!value && <p class="muted">{t.loading}</p>}
      {value && (value.ok ? <Overview list={value.value} /> : <Problem why={value} />)}
    </div>
  );
}
