// Name, picture, channel, a copy of everything, and the end of the account.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { go } from '../app/router';
import { loadMe, mayStream } from '../app/session';
import { toast } from '../app/toast';
import { ask, site, type Me } from '../net/api';
import { Dialog } from '../parts/dialog';
import { Field } from '../parts/field';
import { Form } from '../parts/form';
import { FormGroup } from '../parts/form_group';
import { Icon } from '../parts/icon';
import { Name } from '../parts/name';
import { Pebble, renewed } from '../parts/pebble';
import { PictureForm } from '../parts/picture_form';
import { explain } from '../parts/problem';
import { t } from '../text';
import { DeleteAccount } from './deletion';
import { Proof } from './proof';
import { ShownName } from './shown_name';

function OwnPicture({ user }: { user: Me }) {
  return (
    <PictureForm
      stored={<Pebble key={renewed.value} user={user.user} text={user.display_name} size="xl" />}
      class="peb xl"
      send={(method, file) => ask(method, '/api/me/picture', file)}
      done={() => renewed.value++}
    />
  );
}

function SendLinkAgain({ user }: { user: Me }) {
  const [isOpen, setOpen] = useState(false);
  const done = () => {
    setOpen(false);
    toast(t.notVerified);
  };
  return (
    <div>
      <button type="button" class="btn" onClick={() => setOpen(true)}>
        {t.sendLink}
      </button>
      {isOpen && (
        <Dialog title={t.sendLink} close={() => setOpen(false)}>
          <Form path="/api/me/email" fixed={{ email: user.email }} button={t.sendLink} done={done}>
            <p>
              <bdi>{user.email}</bdi>
            </p>
            <Proof user={user} />
          </Form>
        </Dialog>
      )}
    </div>
  );
}

export function Profile({ user }: { user: Me }) {
  const hasMail = useLoaded(site, 'site').value?.mail !== false;
  const [isLeaving, leave] = useState(false);
  const unconfirmed = `${t.notVerified} ${user.confirmed_email ? t.stillConfirmed(user.confirmed_email) : ''}`;
  const mailHint = user.email && !user.verified ? unconfirmed : t.emailHint;
  const create = async () => {
    const answer = await ask('POST', '/api/channels', {});
    if (!answer.ok) {
      toast(explain(answer));
      return;
    }
    await loadMe();
    go('/-/go-live');
  };
  return (
    <FormGroup>
      <div class="box stack">
        <OwnPicture user={user} />
        <p>
          <strong>
            <Name account={user.display_name} shown={user.shown_name} />
          </strong>
          {user.email && (
            <>
              , <bdi>{user.email}</bdi>
            </>
          )}
        </p>
        {user.channels.length === 0 ? (
          mayStream() && (
            <p class="row wrap">
              <button type="button" class="btn main" onClick={() => void create()}>
                <Icon name="cam" />
                {t.createChannel}
              </button>
            </p>
          )
        ) : (
          <p class="row wrap">
            {user.channels.map((c) => (
              <a key={c} class="btn" href={`/-/go-live/${c}`}>
                <Icon name="cam" />
                <span class="one">{t.yourChannel(c)}</span>
              </a>
            ))}
          </p>
        )}
      </div>
      <ShownName user={user} />
      <div class="box stack">
        <h2>{t.email}</h2>
        <Form path="/api/me/email" fixed={{ email: '' }} done={() => void loadMe()}>
          <Field
            label={t.email}
            name="email"
            type="email"
            autocomplete="email"
            defaultValue={user.email}
            hint={hasMail ? mailHint : t.noMail}
          />
          <Proof user={user} />
        </Form>
        {hasMail && user.email && !user.verified && <SendLinkAgain user={user} />}
      </div>
      <div class="box row wrap">
        <div class="grow">
          <h2>{t.takeAlong}</h2>
          <p class="muted">{t.takeAlongText}</p>
        </div>
        <a class="btn" href="/api/me/export" download>
          <Icon name="dl" />
          {t.download}
        </a>
        <button type="button" class="btn danger" onClick={() => leave(true)}>
          {t.deleteAccount}
        </button>
      </div>
      {isLeaving && <DeleteAccount user={user} close={() => leave(false)} />}
    </FormGroup>
  );
}
