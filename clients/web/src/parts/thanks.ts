// The payment provider sends buyers back to their page with ?thanks.
import { useEffect } from 'preact/hooks';
import { go } from '../app/router';
import { toast } from '../app/toast';
import { t } from '../text';

export function useThanks(query: URLSearchParams): void {
  useEffect(() => {
    if (!query.has('thanks')) return;
    toast(t.thanks);
    go(location.pathname, 'replace');
  }, []);
}
