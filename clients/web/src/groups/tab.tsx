// The tab of groups, which loads its code when it is opened.
import { later } from '../parts/later';

export const GroupsTab = later(async () => (await import('./groups')).Groups);
