// Nodes, users, reports and invitations, for staff and operators.
import { useTitle } from '../app/hooks';
import { go, type Place } from '../app/router';
import { me } from '../app/session';
import { useUser } from '../app/use_user';
import { ActionLog } from '../admin/actions';
import { Channels } from '../admin/channels';
import { Invitations } from '../admin/invitations';
import { Nodes } from '../admin/nodes';
import { AllPayments } from '../admin/payments';
import { Payouts } from '../admin/payouts';
import { Policy } from '../admin/policy';
import { Relays } from '../admin/relays';
import { SiteBranding } from '../admin/site';
import { Reports } from '../admin/reports';
import { RestoreWarning } from '../admin/restore';
import { FirstSteps } from '../admin/steps';
import { AllSubscriptions } from '../admin/subscriptions';
import { Users } from '../admin/users';
import { PrivateSite } from '../audience/private_site';
import { GroupsTab } from '../groups/tab';
import { Empty } from '../parts/empty';
import { WithOpenReports } from '../parts/open_reports';
import { Tabs } from '../parts/tabs';
import { t } from '../text';
import { WebhooksTab } from '../webhooks/tab';

export default function Admin({ name: tab }: Place) {
  useTitle(t.administration);
  useUser();
  const role = me.value?.role ?? '';
  if (!me.value) return <main class="page" id="main" tabIndex={-1}><h1>{t.administration}</h1></main>;
  if (role === '') {
    return <main class="page" id="main" tabIndex={-1}><Empty title={t.notForYou} level={1}><p>{t.notForYouText}</p></Empty></main>;
  }
  const ofStaff = [
    { id: 'reports', title: <WithOpenReports title={t.reports} />, content: <Reports /> },
    { id: 'channels', title: t.allChannels, content: <Channels /> },
    { id: 'actions', title: t.actionLog, content: <ActionLog /> },
  ];
  const tabs = role !== 'operator' ? ofStaff : [
    { id: 'nodes', title: t.nodes, content: <Nodes /> },
    { id: 'site', title: t.siteTab, content: <SiteBranding /> },
    { id: 'relays', title: t.relays, content: <Relays /> },
    { id: 'users', title: t.users, content: <Users /> },
    ...ofStaff,
    { id: 'subscriptions', title: t.subscriptions, content: <AllSubscriptions /> },
    { id: 'payments', title: t.allPayments, content: <AllPayments /> },
    { id: 'payouts', title: t.payouts, content: <Payouts /> },
    { id: 'webhooks', title: t.webhooks, content: <WebhooksTab path="/api/admin/webhooks" /> },
    { id: 'invitations', title: t.whoMayJoin, content: <div class="stack wide-gap"><Invitations /><PrivateSite /></div> },
    { id: 'groups', title: t.groups, content: <GroupsTab base="/api/admin" /> },
    { id: 'policy', title: t.pricesAndLimits, content: <Policy /> },
    { id: 'steps', title: t.firstSteps, content: <FirstSteps /> },
  ];
  const chosen = tabs.find((x) => x.id === tab)?.id ?? tabs[0]!.id;
  return (
    <main class="page" id="main" tabIndex={-1}>
      <h1>{t.administration}</h1>
      {role === 'operator' && <RestoreWarning />}
      <div><Tabs label={t.administration} tabs={tabs} chosen={chosen} choose={(id) => go(`/-/admin/${id}`)} /></div>
    </main>
  );
}
