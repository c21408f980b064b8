// The texts of en_viewers.ts in Arabic.
import type { viewers as english } from './en_viewers';
import { number } from './forms';

export const viewers: typeof english = {
  followedChannels: 'القنوات التي تتابعها',
  followNobody: 'لا تتابع أي قناة بعد.',
  everyChannel: 'كل القنوات',
  recentBroadcasts: 'أحدث البثوث',
  recentClips: 'أحدث المقاطع',
  momentAgo: 'قبل لحظات',
  play: 'تشغيل',
  startAt: (time) => `ابدأ عند ${time}`,
  connected: 'متصل',
  tokenText: 'الصق رمزًا من صفحة الرموز في حسابك، مثلًا في لوحة داخل OBS.',
  noKey: 'ليس لديك مفتاح بث بعد. أنشئ واحدًا والصقه في OBS.',

  subscribed: 'مشترك',
  youSubscribe: (tier) => `أنت مشترك في المستوى ${tier}`,
  manageSubscription: 'غيّره أو أوقفه',
  tipFor: (who) => `إكرامية إلى ${who}`,
  benefits: (emotes) => {
    const own = emotes > 0 ? `ورموز تعبيرية (${number('ar', emotes)})، ` : '';
    return `شارة، ${own}والكتابة حين تكون الدردشة للمشتركين فقط`;
  },
  subscribedAt: (user, tier) => `اشترك ${user} في المستوى ${tier}`,

  contestKinds: { poll: 'استطلاع', prediction: 'توقع' },
  predictionText: 'اختر نتيجة، ثم ضع عليها نقاطًا.',
  placeStake: 'تأكيد',

  removeAll: 'أزل الكل',
  removeAllSure: 'إزالة كل الرسائل المنتظرة؟',
  banByPhrase: 'حظر حسب عبارة',
  banByPhraseText:
    'يبحث في الرسائل المنتظرة وفي آخر 100 سطر من الدردشة. يُستثنى فريقك وكبار الضيوف.',
  phrase: 'العبارة',
  findAuthors: 'ابحث',
  authorsFound: (x) => `عدد من كتبوها: ${number('ar', x)}`,
  banChosen: 'احظر المحدَّدين',

  deleteBroadcast: 'حذف التسجيل',
  clipsStay: (x) => `عدد المقاطع المأخوذة منه: ${number('ar', x)}. تبقى علنية ما لم تحذفها أيضًا.`,
  trash: 'سلة المهملات',
  trashText: (time) =>
    `يمكنك استعادته من سلة المهملات خلال ${time}. لا يمكن التراجع عن الحذف النهائي.`,
  moveToTrash: 'انقل إلى سلة المهملات',
  movedToTrash: 'نُقل إلى سلة المهملات',
  clipsHaveNoTrash: 'لا يمكن استعادة المقاطع المحذوفة.',
  keptUntil: (time) => `يُحفظ حتى ${time}`,
  removedByStaff: 'أزاله فريق الموقع',
  restoreIt: 'استعادة',
  restored: 'تمت الاستعادة',
  eraseNow: 'امحُ الآن',
  deleteClipsToo: 'احذف مقاطعه أيضًا',

  problemsAbout: {
    'not_found user': 'لا أحد يحمل هذا الاسم. تحقق من كتابته.',
    'not_found channel': 'لا قناة تحمل هذا الاسم. تحقق من كتابته.',
    'malformed tags': 'استخدم حتى 10 وسوم، في كل منها 12 حرفًا عربيًا أو 25 لاتينيًا.',
    'malformed category': 'اسم الفئة طويل جدًا.',
    'malformed description': 'الوصف طويل جدًا.',
  },
};
