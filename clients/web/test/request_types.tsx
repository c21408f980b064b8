// tsc must refuse the marked requests. Nothing runs this file.
import { ask } from '../src/net/api';
import { Form } from '../src/parts/form';

export function requests(name: string) {
  void ask('POST', `/api/channels/${name}/clips`, { title: 'a', seconds: 5 });
  // @ts-expect-error: another type
  void ask('POST', `/api/channels/${name}/clips`, { title: 'a', seconds: '5' });
  // @ts-expect-error: a required field is missing
  void ask('POST', `/api/channels/${name}/clips`, { seconds: 5 });
  // @ts-expect-error: a field of a shorter path
  void ask('POST', `/api/channels/${name}/clips`, { title: 'a', category: 'b' });
  // @ts-expect-error: no such choice
  void ask('PUT', `/api/channels/${name}/audience`, { audience: 'friends' });
  // @ts-expect-error: no such route
  void ask('POST', `/api/channels/${name}/nothing`);
  const rest = { button: '', done: () => undefined, children: null };
  // @ts-expect-error: a form's values are strings
  return <Form path="/api/me/tokens" prepare={({ days }) => ({ days })} {...rest} />;
}
