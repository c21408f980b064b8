// All texts of the interface in Arabic.
import { some, number } from './forms';
import type { Texts } from './index';

type Forms = Parameters<typeof some>[2];

const n = (x: number, forms: Forms): string => some('ar', x, forms);
const people: Forms = { zero: 'لا أحد يشاهد', one: 'شخص واحد يشاهد', two: 'شخصان يشاهدان', few: '# أشخاص يشاهدون', other: '# شخصًا يشاهدون' };
const days: Forms = { zero: '# يوم', one: 'يوم واحد', two: 'يومان', few: '# أيام', many: '# يومًا', other: '# يوم' };

export const ar: Texts = {
  seconds: 'ث', minutes: 'د', hours: 'س', days: 'ي',

  home: 'الرئيسية', watch: 'المشاهدة', goLive: 'ابدأ البث', search: 'بحث', skip: 'انتقل إلى المحتوى', mainMenu: 'القائمة الرئيسية', settings: 'الإعدادات',
  theme: 'داكن أو فاتح', account: 'الحساب', moderate: 'الإشراف', administration: 'الإدارة', yourMenu: 'قائمتك', logIn: 'تسجيل الدخول',
  logOut: 'تسجيل الخروج', news: 'الجديد', notifications: 'الإشعارات', noNews: 'لا تبث الآن أي قناة تتابعها.',
  newsNew: (x) => `الجديد: ${number('ar', x)}`, yourChannel: (name) => `قناتك ${name}`,
  isLive: (who) => `${who} على الهواء الآن`,

  save: 'حفظ', saved: 'تم الحفظ', close: 'إغلاق', cancel: 'إلغاء', remove: 'إزالة', delete: 'حذف', deleted: 'تم الحذف', edit: 'تعديل', add: 'إضافة', undo: 'تراجع',
  change: 'تغيير', show: 'إظهار', more: 'المزيد', next: 'التالي', previous: 'السابق', done: 'تم', wait: 'لحظة…', loading: 'جارٍ التحميل…', copied: 'تم النسخ',
  copyFailed: 'لا يسمح المتصفح بالنسخ هنا. حدّد النص بدلًا من ذلك.', copyThis: (what) => `نسخ: ${what}`, optional: '(اختياري)',
  name: 'الاسم', role: 'الدور', since: 'منذ', link: 'الرابط', share: 'مشاركة', embedCode: 'لصفحتك الخاصة', title: 'العنوان', language: 'اللغة', tags: 'الوسوم',
  category: 'الفئة', categories: 'الفئات', channel: 'القناة', channels: 'القنوات', description: 'الوصف', server: 'الخادم',

  live: 'مباشر', liveNow: 'مباشر الآن', liveWatching: 'مباشر، عدد المشاهدين:', liveFollowed: 'مباشر من القنوات التي تتابعها', tellMe: 'أشعرني',
  everyoneLive: 'كل القنوات المباشرة', allLive: 'كل القنوات المباشرة', order: 'الترتيب', mostWatched: 'الأكثر مشاهدة', justStarted: 'بدأت للتو',
  smallRooms: 'غرف صغيرة', smallRoomsText: 'حيث يستطيع صاحب البث قراءة ما تكتبه', anyLanguage: 'أي لغة',
  watching: (x) => n(x, people), watched: (x) => n(x, { zero: 'بلا مشاهدات', one: 'مشاهدة واحدة', two: 'مشاهدتان', few: '# مشاهدات', other: '# مشاهدة' }),
  channelsLive: (x) => n(x, { zero: 'لا قنوات مباشرة', one: 'قناة مباشرة واحدة', two: 'قناتان مباشرتان', few: '# قنوات مباشرة', other: '# قناة مباشرة' }),
  showMore: (x) => `عرض المزيد (${x})`,
  nobodyLive: 'لا أحد يبث الآن', nobodyLiveText: 'حين تبدأ قناة البث، تظهر هنا من تلقاء نفسها.',
  nobodyHereText: 'لا توجد الآن قناة مباشرة في هذه الفئة.',
  resultsFor: 'نتائج البحث عن', nothingFound: 'لم يُعثر على شيء', didYouMean: 'هل تقصد',

  follow: 'متابعة', following: 'تتابعها', followers: (x) => n(x, { zero: 'لا متابعين', one: 'متابع واحد', two: 'متابعان', few: '# متابعين', other: '# متابعًا' }),
  forTime: (x) => `منذ ${x}`, manage: 'إدارة',
  about: 'عن', aboutTab: 'حول القناة', noDescription: 'لا يوجد وصف لهذه القناة بعد.', pastBroadcasts: 'البثوث السابقة', moreOf: 'المزيد من',
  noBroadcasts: 'لا بثوث سابقة', noBroadcastsText: 'بعد كل بث يظهر تسجيله هنا.', starting: 'يبدأ الآن…',
  isOffline: (who) => `${who} لا يبث الآن`, startsHere: 'ستبدأ هذه الصفحة بالعرض حين يبدأ البث.', lastLive: (when) => `آخر بث ${when}`,
  noChannel: 'لا توجد قناة بهذا الاسم', noChannelText: 'ربما يُكتب اسمها بطريقة أخرى.', noBroadcast: 'لا يوجد بث كهذا',
  noBroadcastText: 'ربما حُذف.', toChannel: 'إلى القناة', onWeir: (who) => `${who} على Weir`,
  lost: 'لا توجد صفحة كهذه', lostText: 'هذا العنوان ليس قناة ولا بثًا ولا صفحة.',

  subscribe: 'اشتراك', subscribeTo: (who) => `الاشتراك في قناة ${who}`, forWhom: 'لمن', forMe: 'لي', asGift: 'هدية', tier: 'المستوى',
  tierOf: (x) => `المستوى ${number('ar', x)}`, currency: 'العملة', toWhom: 'اسم المستخدم', payMonthly: (x) => `ادفع ${x} شهريًا`, payOnce: (x) => `ادفع ${x}`,
  monthlyText: 'كل شهر حتى توقفه من حسابك.', giftText: 'شهر واحد، ينتهي من تلقاء نفسه.', shareText: (x, who) => `${number('ar', x)}٪ تذهب إلى ${who}.`,
  thanks: 'شكرًا لدعمك', subscriptions: 'الاشتراكات', youSupport: 'أنت تدعم', supportNobody: 'ليست لديك اشتراكات.',
  monthsLong: (x) => n(x, { zero: '# شهر', one: 'شهر واحد', two: 'شهران', few: '# أشهر', many: '# شهرًا', other: '# شهر' }), giftFrom: (who) => `هدية من ${who}`,
  renewsAt: (when) => `يتجدد قبل ${when}`, endsAt: (when) => `ينتهي ${when}`, stopPaying: 'إيقاف', keepPaying: 'متابعة',
  tierFor: (channel) => `مستوى ${channel}`, card: 'البطاقة والفواتير', goal: 'الهدف', ofGoal: (paid, all) => `${paid} من ${all}`, nobodyNamed: 'مجهول',
  tip: 'إكرامية', amount: 'المبلغ', tipText: 'قل شيئًا معها', anonymous: 'لا تُظهر اسمي', onePerson: 'شخص واحد…',
  forRoom: (x) => n(x, { one: 'شخص يدردش هنا', two: 'شخصان يدردشان هنا', few: '# أشخاص يدردشون هنا', other: '# شخصًا يدردشون هنا' }), giftBySomebody: 'هدية',
  earnings: 'الأرباح', noEarnings: 'لا أرباح بعد', noEarningsText: 'حين يشترك أحد، يظهر الكشف هنا.', owed: 'المستحق لك', month: 'الشهر', asTable: 'تنزيل القيود',
  what: 'البند', howMany: 'العدد', yours: 'نصيبك', sum: 'مجموع الأرباح',
  unpaidRenews: 'غير مدفوع الآن، ويتجدد ما لم توقفه', perMonth: (x) => `${x} شهريًا`,
  lines: { subscriptions: 'الاشتراكات', gifts: 'الهدايا', refunds: 'مبالغ مُعادة', payouts: 'ما دُفع لك', tips: 'الإكراميات', reversals: 'نزاعات رابحة' },
  payouts: 'المدفوعات', owedToChannels: 'المستحق للقنوات', nothingOwed: 'لا شيء مستحق.', wasPaid: 'سجّل دفعة',
  paidTo: (who, what) => `${what} إلى ${who}`, reference: 'المرجع', referenceHint: 'مثل رقم الحوالة المصرفية',

  noAnswer: 'لا يستجيب Weir', noAnswerText: 'تحقق من اتصالك. ستحاول الصفحة مجددًا من تلقاء نفسها.', noAnswerTrying: 'لا تستجيب أي عقدة. جارٍ المحاولة مجددًا…',
  tryNow: 'حاول الآن',

  player: 'المشغّل', playOrPause: 'تشغيل أو إيقاف مؤقت (k)', back: (s) => `رجوع ${number('ar', s)} ثوانٍ (j)`, mute: 'كتم الصوت (m)', volume: 'مستوى الصوت', position: 'الموضع',
  fullScreen: 'ملء الشاشة (f)', theatre: 'وضع المسرح (t)', pictureInPicture: 'صورة داخل صورة (i)', captions: 'الترجمة النصية (c)', quality: 'الجودة', auto: 'تلقائي',
  soundOnly: 'صوت فقط', lowDelay: 'أقل تأخير', soundTrack: (x) => `المسار الصوتي ${number('ar', x)}`,
  autoNow: (x) => `تلقائي (${x})`, toLive: 'إلى المباشر', behind: (x) => `متأخر ${x}`, latency: 'من جهاز البث إلى شاشتك',
  soundOn: 'شغّل الصوت', stopped: 'توقفت الصورة', stoppedText: 'ستستمر من تلقاء نفسها.',

  chat: 'الدردشة', message: 'رسالة', messages: 'الرسائل', say: 'قل شيئًا لطيفًا', send: 'إرسال', chatWindow: 'الدردشة في نافذة مستقلة', via: (node) => `عبر ${node}`,
  connecting: 'جارٍ الاتصال…', logInToWrite: 'سجّل الدخول لتكتب', useToken: 'استخدم رمزًا', chatToken: 'رمز الدردشة', notSentYet: 'لم تُرسل بعد', sending: 'جارٍ الإرسال…',
  waitsForConnection: 'تنتظر الاتصال', sendAgain: 'أرسل مجددًا', tooLong: (max) => `لا تزيد الرسالة عن ${number('ar', max)} حرف.`,
  gap: 'بعض الرسائل أقدم من أن تُعرض', owner: 'صاحب القناة', messageDeleted: 'حُذفت الرسالة', messageRemoved: 'أُزيلت الرسالة',
  subscriberFor: (tier, months) => `مشترك، المستوى ${number('ar', tier)}، الأشهر: ${number('ar', months)}`,
  newLines: (x) => `الجديد: ${number('ar', x)}`, report: 'إبلاغ', reportOf: (user) => `الإبلاغ عن رسالة ${user}`,
  reported: 'وصل البلاغ إلى فريق الموقع. شكرًا لك.', reportWhy: 'ما المشكلة هنا؟ سيقرأ ذلك فريق الموقع.',

  bans: 'المحظورون', bansTitle: 'من لا يُسمح لهم بالكتابة هنا', bannedUsers: 'المستخدمون المحظورون', nobodyBanned: 'لا أحد محظور.', ban: 'حظر', unban: 'رفع الحظر',
  unbanUser: (user) => `رفع الحظر عن ${user}`, until: (when) => `حتى ${when}`, untilUnban: 'حتى ترفع الحظر', byAt: (by, at) => `بواسطة ${by}، ${at}`,
  listLater: 'الدردشة تعيد الاتصال. افتح هذه القائمة بعد لحظة.', deleteOf: (user) => `حذف رسالة ${user}`,
  timeOutOf: (user, time) => `منع ${user} من الكتابة لمدة ${time}`, banOf: (user) => `حظر ${user} حتى ترفع الحظر`,
  wasBanned: (user) => `حُظر ${user}`, wasTimedOut: (user, time) => `لا يمكن لـ ${user} الكتابة لمدة ${time}`,
  mayWriteAgain: (user) => `يمكن لـ ${user} الكتابة مجددًا`, banned: (user) => `حُظر ${user}.`, timedOut: (user, time) => `مُنع ${user} من الكتابة لمدة ${time}.`,
  unbanned: (user) => `رُفع الحظر عن ${user}.`, deletedMessage: 'حُذفت الرسالة.', restoredMessage: 'استُعيدت الرسالة.',
  notBanned: (user) => `لم يُحظر ${user}`, notUnbanned: (user) => `لم يُرفع الحظر عن ${user}`, notDeleted: 'لم تُحذف الرسالة',
  notRestored: 'لم تُستعد الرسالة', notSet: 'لم يتغير الإعداد', actionWaits: 'ينتظر الاتصال.',
  slowMode: 'الوضع البطيء', slowOff: 'الوضع البطيء متوقف', slowOn: (time) => `الوضع البطيء ${time}`, slowIsOff: 'توقف الوضع البطيء',
  slowIsOn: (time) => `الوضع البطيء: رسالة واحدة كل ${time}`, slowWait: (time) => `الوضع البطيء: انتظر ${time}`,
  writeAgainIn: (time) => `يمكنك الكتابة بعد ${time}`, whoMayWrite: 'من يمكنه الكتابة', everyoneMayWrite: 'الجميع يمكنهم الكتابة', subscribersOnly: 'المشتركون فقط',
  whatWasDone: 'ما تم فعله', nothingYet: 'لا شيء بعد.',

  welcomeBack: 'أهلًا بعودتك', password: 'كلمة المرور', showPassword: 'إظهار ما أكتبه', code: 'الرمز', codeHint: 'ستة أرقام من تطبيق المصادقة',
  logInWith: (site) => `تسجيل الدخول عبر ${site}`, createAccount: 'إنشاء حساب', haveAccount: 'لدي حساب', forgot: 'نسيت كلمة المرور؟',
  signUp: 'إنشاء الحساب', signUpTitle: 'إنشاء حساب', chooseName: 'اختر اسمك', nameHint: 'الحروف من a إلى z والأرقام و _', passwordHint: '8 أحرف على الأقل. الجملة مناسبة.',
  email: 'البريد الإلكتروني', emailHint: 'لاستعادة الدخول، وللإشعارات التي تطلبها', setupCode: 'رمز الإعداد', setupCodeHint: 'يطبعه الأمر', invitation: 'الدعوة',
  newPassword: 'كلمة مرور جديدة', resetText: 'نرسل رابطًا إلى عنوان بريدك المؤكد.', sendLink: 'أرسل الرابط', linkSent: 'إن كان للحساب عنوان مؤكد، فالرابط في الطريق.',
  noEmailText: 'إن لم يكن لديك عنوان، فاطلب رابطًا ممن يديرون هذا الموقع.', confirmAddress: 'تأكيد العنوان', confirming: 'جارٍ التأكيد…',
  confirmed: 'تم تأكيد عنوانك', notConfirmed: 'لم ينجح ذلك',
  signupModes: {
    open: 'يمكن للجميع إنشاء حساب.', invitation: 'إنشاء الحساب يحتاج إلى دعوة.', closed: 'إنشاء الحسابات مغلق. يُنشئها من يديرون هذا الموقع.',
    provider: 'الحسابات الجديدة تأتي من خدمة تسجيل الدخول. سجّل الدخول من خلالها.',
  },
  loginProblems: {
    denied: 'لم تسمح بتسجيل الدخول.', expired: 'استغرق ذلك وقتًا طويلًا. حاول مجددًا.',
    provider: 'خدمة تسجيل الدخول لا تعمل الآن. حاول لاحقًا.', taken: 'حساب آخر هنا يستخدم هذا الدخول.',
    unavailable: 'الخادم مشغول. حاول بعد لحظة.',
  },

  profile: 'الملف الشخصي', security: 'الأمان', tokens: 'الرموز', choosePicture: 'اختر صورة', createChannel: 'أنشئ قناتك',
  notVerified: 'لم يُؤكد بعد: افتح الرابط في رسالتنا.', takeAlong: 'بياناتك', takeAlongText: 'كل ما خُزّن عنك، في ملف.', download: 'تنزيل',
  deleteAccount: 'حذف الحساب', deleteAccountText: 'تُمحى بياناتك الشخصية وقنواتك وتسجيلاتك من كل العقد. يبقى اسمك محجوزًا. لا يمكن التراجع عن ذلك.',
  deleteForever: 'احذف نهائيًا', typeName: (name) => `اكتب اسمك: ${name}`, passwordText: 'كلمة المرور الجديدة تنهي كل جلسات الدخول الأخرى.', oldPassword: 'كلمة المرور الحالية',
  secondFactor: 'العامل الثاني', factorAbout: 'رمز من تطبيق، إلى جانب كلمة المرور.', factorText: 'أضف هذا السر إلى تطبيق مصادقة، ثم اكتب الرمز الذي يعرضه.',
  factorOff: 'العامل الثاني متوقف', secret: 'السر', openApp: 'افتح التطبيق', setUp: 'إعداد', turnOn: 'تشغيل', turnOff: 'إيقاف',
  providerText: (site) => `سجّل الدخول بحسابك في ${site}.`, connect: (site) => `اربط مع ${site}`, disconnect: (site) => `افصل عن ${site}`,
  loggedInAt: 'أين سجّلت الدخول', sinceDay: (day) => `منذ ${day}`, loggedOut: 'تم تسجيل الخروج', logOutEverywhere: 'الخروج من كل الأجهزة',
  tokensText: 'لروبوتاتك وبرامجك. كل رمز يستطيع فقط ما تختاره.', newToken: 'رمز جديد', noTokens: 'ليست لديك رموز.', token: 'الرمز',
  shownOnce: 'انسخه الآن: لا يُعرض إلا مرة واحدة.', makeToken: 'إنشاء', tokenFor: 'ما الغرض منه؟', mayDo: 'يُسمح له بـ', lifetime: 'صالح لمدة', noEnd: 'بلا نهاية',
  daysLong: (x) => n(x, days), revoke: 'إبطال', revoked: 'أُبطل',
  scopes: { chat: 'الدردشة', channel: 'إدارة قنواتك', account: 'قراءة حسابك وتغييره', admin: 'إدارة هذا الموقع' },
  tellMeLive: 'حين تبدأ قناة أتابعها البث', byPush: 'أشعر متصفحاتي', byPushText: 'حتى حين تكون هذه الصفحة مغلقة', byEmail: 'أرسل رسالة بريد',
  needsEmail: 'يحتاج إلى عنوان مؤكد', thisBrowser: 'أشعر هذا المتصفح', notAllowed: 'لا يسمح المتصفح بإشعارات هذا الموقع. غيّر ذلك في إعداداته.',
  noPush: 'لا يمكن إشعار هذا المتصفح إلا عبر HTTPS. على iPhone أضف Weir أولًا إلى الشاشة الرئيسية.',

  noOwnChannel: 'ليست لديك قناة بعد', noOwnChannelText: 'تحمل اسم حسابك.', youAreLive: 'أنت على الهواء', watchingNow: 'يشاهدون', endBroadcast: 'إنهاء البث',
  endSure: 'يُفصل جهاز البث ولا يعود قبل دقيقة. هل تريد إنهاء البث؟', ended: 'انتهى البث. يستطيع جهاز البث الاتصال مجددًا بعد دقيقة.', waitingForPicture: 'بانتظار صورتك',
  pressStart: 'اضغط «بدء البث» في OBS. ستظهر الصورة هنا من تلقاء نفسها.', viewers: 'المشاهدون', viewersMost: (x) => `المشاهدون عبر الوقت، الأكثر ${number('ar', x)}`,
  most: (x) => `الأكثر معًا: ${x}`, putIntoObs: 'أدخل هذه في OBS', obsPlace: 'الإعدادات، البث، الخدمة: مخصص', streamKey: 'مفتاح البث', newKey: 'مفتاح بث جديد',
  newKeySure: 'يتوقف أي مفتاح سابق عن العمل. هل تريد مفتاحًا جديدًا؟', newKeyLive: 'يتوقف المفتاح الحالي عن العمل وينتهي بثك الجاري. هل تريد مفتاحًا جديدًا؟',
  keyOnce: 'لا يُعرض المفتاح إلا الآن. من يملكه يستطيع البث باسمك.', keyHidden: 'يُعرض المفتاح مرة واحدة عند إنشائه. إن لم يكن لديك مفتاح، فأنشئ واحدًا.',
  goodSettings: 'إعدادات جيدة', keyframeInterval: 'الفاصل بين الإطارات الرئيسية', bitrate: 'معدل البت', rateControl: 'التحكم بالمعدل', chatDock: 'لوحة الدردشة لـ OBS', justNow: 'آخر النشاط',
  whatItIs: 'عن هذا البث', savedForAll: 'تم الحفظ. يراه الجميع الآن.', noLanguage: 'غير محددة', tagsHint: 'حتى 10، تفصل بينها فواصل', team: 'الفريق',
  teamText: 'كبار الضيوف يكتبون بلا وضع بطيء. المشرفون يحذفون الرسائل ويحظرون. المحررون يغيّرون العنوان أيضًا ويديرون التسجيلات.',
  roles: { vip: 'ضيف كبير', moderator: 'مشرف', editor: 'محرر', owner: 'المالك' },
  deleteBroadcastSure: 'يُمحى التسجيل من كل العقد. لا يمكن التراجع عن ذلك. هل تريد حذفه؟',
  streamFine: 'بثك بخير', streamAdvice: (x) => n(x, { one: 'أمر واحد سيجعله أفضل', two: 'أمران سيجعلانه أفضل', few: '# أمور ستجعله أفضل', other: '# أمرًا ستجعله أفضل' }),
  advice: {
    keyframes: {
      good: () => ['يبدأ العرض للمشاهدين بسرعة', ''],
      bad: (x) => [`بين إطاراتك الرئيسية ${x.toFixed(1)} ثانية`, 'ينتظر المشاهدون الجدد الصورة. في OBS: الإعدادات، المخرجات، الفاصل بين الإطارات الرئيسية: 2 ث.'],
    },
    bitrate: {
      good: () => ['معدل البت يناسب الصورة', ''],
      bad: () => ['معدل البت لا يناسب الصورة', 'في OBS: الإعدادات، المخرجات، معدل البت: 6000 لـ 1080p، و4000 لـ 720p.'],
    },
    line: {
      good: () => ['اتصالك يكفي', ''],
      bad: () => ['اتصالك لا يكفي', 'استخدم كبلًا بدل الشبكة اللاسلكية، أو خفّض معدل البت في OBS: الإعدادات، المخرجات.'],
    },
    frame_rate: {
      good: () => ['الصورة ثابتة', ''],
      bad: () => ['معدل الإطارات غير ثابت', 'ربما جهازك مشغول جدًا. في OBS: الإعدادات، الفيديو، خفّض دقة المخرجات أو معدل الإطارات.'],
    },
    sound: {
      good: () => ['يوجد صوت', ''],
      bad: () => ['لا يوجد صوت', 'تحقق من مازج الصوت في OBS: يجب ألا يكون أي مصدر مكتومًا.'],
    },
    b_frames: {
      good: () => ['لا تأخير إضافيًا', ''],
      bad: () => ['إطارات B تزيد التأخير', 'في OBS: الإعدادات، المخرجات، أقصى عدد لإطارات B: 0، أو الضبط zerolatency.'],
    },
  },
  events: {
    follow: (who) => `${who} يتابعك`, sub: (who) => `اشترك ${who}`, start: () => 'بدأ البث',
    title: (_who, text) => `عنوان جديد: ${text}`, ban: (who) => `حُظر ${who}`,
  },

  nodes: 'العقد', users: 'المستخدمون', reports: 'البلاغات', whoMayJoin: 'إنشاء الحسابات', notForYou: 'هذه الصفحة لمديري الموقع', notForYouText: 'يستطيع مدير الموقع أن يمنحك دورًا.',
  allWell: 'كل شيء على ما يرام.', notWell: 'أمر ما يحتاج إلى انتباه.', clusterText: (streams, viewers) => `البثوث: ${streams}. المشاهدون: ${viewers}.`,
  nodeText: (streams, viewers) => `البثوث الواردة هنا: ${number('ar', streams)}. المشاهدون من هنا: ${number('ar', viewers)}.`,
  works: 'تعمل', down: 'لا تستجيب', problem: 'تحتاج إلى انتباه', load: 'الحمل', disk: 'القرص', diskFull: (x) => `القرص، يمتلئ خلال ${n(Math.round(x), days)}`,
  findUser: 'ابحث عن مستخدم', roleOf: (user) => `دور ${user}`, moreFor: (user) => `المزيد لـ ${user}`,
  clusterRoles: { '': 'مستخدم', staff: 'فريق الموقع', operator: 'مدير الموقع' },
  resetLink: 'رابط لكلمة مرور جديدة', resetLinkText: 'أعط المستخدم هذا الرابط ليختار كلمة مرور جديدة.', noReports: 'لا بلاغات مفتوحة.',
  inChannel: (channel) => `في القناة ${channel}`, reportedBy: (x, first) => (x <= 1 ? `أبلغ عنه ${first}` : `أبلغ عنه ${first} و${number('ar', x - 1)} غيره`),
  toChat: 'إلى الدردشة', signupOption: 'يُضبط ذلك في إعدادات العقد:', invite: 'ادعُ شخصًا', invitationLink: 'رابط لشخص واحد',

  thisOne: 'هذا الجهاز', factorOn: 'مفعّل: يحتاج تسجيل الدخول إلى رمز.', notYours: 'هذه ليست قناتك', notYoursText: 'يستطيع صاحبها أن يجعلك محررًا.', noMail: 'لا يرسل هذا الموقع بريدًا، لذلك لا يمكن تأكيد العنوان.',
  noMailReset: 'لا يرسل هذا الموقع بريدًا. اطلب رابطًا ممن يديرونه.', closed: 'هذه القناة لم تعد موجودة', closedText: 'حذف صاحبها حسابه.', youAreBanned: 'لا يمكنك الكتابة هنا',

  problems: {
    no_answer: 'الخادم لا يستجيب. حاول بعد لحظة.', unavailable: 'الخادم مشغول. حاول بعد لحظة.', busy: 'الخادم مشغول. حاول بعد لحظة.',
    unauthorized: 'انتهت جلستك. سجّل الدخول مجددًا.', wrong_password: 'الاسم أو كلمة المرور غير صحيحة.', wrong_old: 'كلمة المرور الحالية غير صحيحة.',
    name: 'الاسم من 2 إلى 25 من الحروف a إلى z والأرقام و _.', password: 'كلمة المرور من 8 أحرف على الأقل.', email: 'عنوان البريد مثل alice@example.org.',
    reserved: 'هذا الاسم محجوز للموقع.', exists: 'هذا موجود من قبل.', closed: 'إنشاء الحسابات مغلق.', invitation: 'تحتاج إلى دعوة صالحة.', setup_code: 'رمز الإعداد غير صحيح.',
    code_required: 'أدخل الرمز من تطبيق المصادقة.', wrong_code: 'هذا الرمز خاطئ أو استُخدم من قبل.', link: 'انتهت صلاحية هذا الرابط.', picture: 'لا يمكن قراءة هذه الصورة.',
    to: 'لا يوجد مستخدم بهذا الاسم.', room: 'لا يدردش هنا عدد كافٍ من الأشخاص.', subscribed: 'أنت مشترك في هذه القناة. غيّر المستوى من حسابك.', amount: 'اختر مبلغًا أكبر أو أصغر.',
    goal: 'اكتب عنوانًا قصيرًا ومبلغًا.', provider: 'لا يستجيب مزود الدفع.', role: 'هذا الدور غير معروف.', limit: 'بلغت الحد الأقصى.', forbidden: 'لا يسمح لك دورك بذلك.', not_found: 'لم يُعثر عليه.', rate_limited: 'محاولات كثيرة. انتظر قليلًا.',
    too_big: 'هذا كبير جدًا.', malformed: 'أحد الحقول غير صالح أو طويل جدًا.', timeout: 'استغرق ذلك وقتًا طويلًا. حاول مجددًا.', last_operator: 'عيّن مديرًا آخر أولًا.', wrong_origin: 'أعد تحميل هذه الصفحة وحاول مجددًا.',
  },
  refusals: {
    bad_token: 'انتهت هذه الجلسة أو هذا الرمز. سجّل الدخول مجددًا.', logged_out: 'لم تُرسل: سجّلت الخروج.',
  },
};
