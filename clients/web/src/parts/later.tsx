// Parts of a screen whose code is loaded when they are first shown.
import type { FunctionComponent } from 'preact';
import { useLoaded } from '../app/hooks';
import { prepareWithScreens } from '../app/router';
import { CardsLoading } from './cards_loading';

export function later<Props extends object>(
  load: () => Promise<FunctionComponent<Props>>,
  Waiting: FunctionComponent = () => <CardsLoading n={2} />,
  /** False for a large part that few people open: pages don't load it ahead. */
  isPrepared = true,
): FunctionComponent<Props> {
  let known: FunctionComponent<Props> | undefined;
  const loadAndKeep = async () => (known = await load());
  if (isPrepared) prepareWithScreens(loadAndKeep);
  return function Later(props) {
    const Part = useLoaded(loadAndKeep, '', 0, known).value;
    return Part ? <Part {...props} /> : <Waiting />;
  };
}
