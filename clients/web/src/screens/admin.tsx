// The administration, for staff and operators.
import { loadFeatures } from '../admin/features';
import { RestoreWarning } from '../admin/restore';
import { operatorSections, staffSections } from '../admin/sections';
import { StepGuide } from '../admin/steps';
import { useLoaded } from '../app/hooks';
import type { Place } from '../app/router';
import { me } from '../app/session';
import { useUser } from '../app/use_user';
import { Empty } from '../parts/empty';
import { PlainScreen, SideBarScreen } from '../parts/side_bar';
import { t } from '../text';

const BASE = '/-/admin';

function ForOperator({ page, step }: { page: string; step: string | null }) {
  // The page that was just left may have added the first relay.
  const features = useLoaded(loadFeatures, page, 0, undefined, true).value;
  return (
    <SideBarScreen
      title={t.administration}
      base={BASE}
      sections={operatorSections(features)}
      chosen={page}
      notes={
        <>
          <RestoreWarning />
          {step && <StepGuide name={step} />}
        </>
      }
    />
  );
}

export default function Admin({ name: page, query }: Place) {
  useUser();
  const role = me.value?.role;
  if (role === 'operator') return <ForOperator page={page} step={query.get('step')} />;
  if (role === 'staff') {
    return (
      <SideBarScreen
        title={t.administration}
        base={BASE}
        sections={staffSections()}
        chosen={page}
      />
    );
  }
  return (
    <PlainScreen title={t.administration}>
      {role === '' && (
        <Empty title={t.notForYou}>
          <p>{t.notForYouText}</p>
        </Empty>
      )}
    </PlainScreen>
  );
}
