// The texts of the chat's community features and moderation in Arabic.
import type { chat as english } from './en_chat';

export const chat: typeof english = {
  suggestions: 'اقتراحات', emotes: 'الرموز التعبيرية', emotesAndAlerts: 'الرموز والتنبيهات', everyone: 'الجميع',
  fromTier: (tier) => `للمشتركين من المستوى ${tier}`, emoteNameHint: 'من 2 إلى 20 حرفًا لاتينيًا أو رقمًا أو _. يُكتب بين نقطتين رأسيتين.',
  emoteFile: 'صورة: PNG أو JPEG أو WebP أو GIF متحركة', alerts: 'التنبيهات',
  alertsText: 'أضف هذا الرابط إلى OBS كمصدر متصفح. يعرض المتابعات والاشتراكات والإكراميات والغارات.',
  newFollower: (user) => `${user} يتابعك`, replyTo: (user) => `الرد على ${user}`, moreAbout: (user) => `المزيد عن ${user}`,
  pin: 'ثبّت هذه الرسالة', pinned: 'مثبّتة', unpin: 'إلغاء التثبيت', announcement: 'إعلان', announce: 'أعلن', tools: 'أدوات',
  clearChat: 'امسح الدردشة', noCommands: 'الأوامر هنا هي me/ و announce/ فقط. اختر اسمًا أو الأدوات لغير ذلك.', question: 'السؤال',
  answers: 'من إجابتين إلى 10، واحدة في كل سطر', duration: 'المدة', startPoll: 'ابدأ استطلاعًا', startPrediction: 'ابدأ توقعًا',
  pollOrPrediction: 'استطلاع أو توقع', endNow: 'أنهِ الآن', winner: 'الفائز',
  winnerSure: (option) => `توزيع النقاط على «${option}»؟ هذا نهائي.`, points: (n) => `النقاط: ${n}`, stake: (n) => `النقاط (لديك ${n})`,
  staked: (n) => `نقاطك في التوقع: ${n}`, pointsText: 'تكسب 10 نقاط عن كل 5 دقائق مشاهدة. يمكنك استخدامها في التوقعات.', raid: 'غارة',
  raidWhom: 'انقل مشاهديك إلى هذه القناة', stay: 'ابقَ هنا', raidIn: (channel, seconds) => `الانتقال إلى ${channel} بعد ${seconds} ث`,
  raiding: (channel) => `هذه القناة تنتقل إلى ${channel}`, raided: (channel, n) => `غارة من ${channel}. المشاهدون: ${n}`,
  chatRules: 'قواعد الدردشة', rulesRead: 'قرأتها',
  sampled: 'الدردشة مزدحمة جدًا. ترى جزءًا من رسائلها.', chatSettings: 'إعدادات دردشتك', nameColor: 'لون اسمك', muteUser: 'اكتم لديّ فقط',
  unmute: 'إلغاء الكتم', purgeOwn: 'احذف رسائلي هنا', purgeOwnSure: 'حذف كل رسائلك في هذه الدردشة؟', heldForReview: 'رسالتك تنتظر مشرفًا.',
  notLetThrough: 'أزال مشرف رسالتك.', notModerator: 'هذه الصفحة لمشرفي القناة فقط.', waitingForYou: 'بانتظارك', letThrough: 'اسمح',
  modesTitle: 'الأوضاع', followersOnly: 'للمتابعين فقط', followersFor: (time) => `للمتابعين منذ ${time} على الأقل`,
  switched: (mode, on) => `${mode}: ${on ? 'مفعّل' : 'متوقف'}`, joinedOn: (day) => `انضم في ${day}`,
  followsSince: (day) => `يتابع منذ ${day}`, earlierMessages: 'ما قيل سابقًا', reason: 'السبب', timeOut: 'إيقاف مؤقت',
  purge: 'احذف كل الرسائل', undoneBy: (user) => `تراجع عنه ${user}`, undoRange: 'تراجع عن فترة',
  undoRangeText: 'يلغي هذا ما فعله مشرف واحد من حظر وحذف وأوضاع وتثبيت ومرشحات. هذا نهائي.', timeFrom: 'من', timeTo: 'إلى (فارغ: الآن)',
  filters: 'المرشحات', wordOrPattern: 'كلمة أو نمط', wordHint: 'النجمة في البداية أو النهاية تطابق الكلمات الأطول أيضًا.',
  isRegex: 'تعبير نمطي', exceptions: 'الاستثناءات', exceptionsHint: 'افصل بينها بفواصل.', filterAction: 'عند التطابق',
  tryFilter: 'جرّب على الأسبوع الماضي', addFilter: 'أضف المرشح', tried: (matched, all) => `الرسائل المطابقة: ${matched} من ${all}.`,
  triedPartly: 'لم يتسع الوقت لقراءة الأسبوع كله.', applyBans: 'طبّق قائمة حظر هذه القناة', bansOf: (channel) => `قائمة حظر ${channel}`,
  badges: {
    staff: 'الإدارة', moderator: 'مشرف', vip: 'مميّز', gifter: 'أهدى اشتراكات',
  },
  contestStates: {
    open: 'مفتوح', closed: 'مغلق', resolved: 'وُزّعت النقاط', cancelled: 'ملغى',
  },
  filterActions: {
    hold: 'احجز للمراجعة', block: 'ارفض', off: 'أزيل المرشح',
  },
  holds: {
    first: 'أول رسالة هنا', link: 'تحتوي رابطًا', filter: 'مرشح', look_alike: 'الاسم يشبه', address: 'العنوان نفسه لمستخدم محظور',
  },
  modes: {
    emotes_only: 'رموز تعبيرية فقط', unique: 'منع تكرار الرسائل', no_links: 'منع الروابط', paused: 'إيقاف الدردشة',
    hold_first: 'حجز الرسائل الأولى', hold_links: 'حجز الروابط', hold_suspects: 'حجز المشتبه بتهربهم من الحظر',
    share_bans: 'مشاركة قائمة الحظر مع قنوات أخرى', no_raids: 'رفض الغارات',
  },
};
