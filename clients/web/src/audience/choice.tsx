// The owner's choice of who may watch one video.
import { useLoaded } from '../app/hooks';
import { askUnchecked, type AudienceSettings } from '../net/api';
import { CardsLoading } from '../parts/cards_loading';
import { CustomForm } from '../parts/form';
import { Problem } from '../parts/problem';
import { useAudienceFields } from './fields';
import { AudienceSentence } from './note';
import { useReach } from './reach';
import { audiencePath, loadAudience } from './stored';

interface Props {
  channel: string;
  broadcast: string;
  isDraft?: boolean;
  saved?: () => void;
}

function Choice({ stored, ...props }: Props & { stored: AudienceSettings }) {
  const { fields, read, people, sentence } = useAudienceFields(
    props.channel,
    stored,
    props.isDraft,
  );
  const reach = useReach(props, stored.audience);
  const send = async () => {
    const body = await read();
    if (!body.ok) return body;
    const change = await reach.review(body.value, people(body.value));
    if (!change?.ok) return change;
    const path = audiencePath(props.channel, props.broadcast);
    return askUnchecked('PUT', path, { ...change.value.body, publish: props.isDraft });
  };
  return (
    <>
      <CustomForm send={send} done={props.saved}>
        {fields}
        <AudienceSentence>{sentence}</AudienceSentence>
      </CustomForm>
      {reach.dialog}
    </>
  );
}

export function AudienceChoice(props: Props) {
  const { channel, broadcast } = props;
  const answer = useLoaded(() => loadAudience(channel, broadcast), `${channel} ${broadcast}`).value;
  if (!answer) return <CardsLoading n={1} />;
  return answer.ok ? <Choice {...props} stored={answer.value} /> : <Problem why={answer} />;
}
