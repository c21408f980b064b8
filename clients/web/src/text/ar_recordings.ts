// The texts of rewind, clips, cuts and storage in Arabic.
import type { recordings as english } from './en_recordings';

export const recordings: typeof english = {
  replay: 'الدردشة كما كانت', replayText: 'تتبع الصورة. انقر على وقت للانتقال إليه.', liveChat: 'اعرض الدردشة المباشرة', chapters: 'الفصول',
  nowPlaying: 'يُعرض الآن', busyChat: 'دردشة نشطة', away: (time) => `غبت لمدة ${time}.`, catchUp: 'شاهد ما فاتك', clip: 'مقطع',
  clips: 'المقاطع', makeClip: 'أنشئ مقطعًا', watchClip: 'شاهد المقطع', moreClips: 'مقاطع أخرى', noClips: 'لا مقاطع بعد.',
  noClip: 'هذا المقطع غير موجود', clippedBy: (user) => `أنشأه ${user}`, wholeBroadcast: 'شاهد البث كاملًا',
  deleteClipSure: 'هل تحذف هذا المقطع نهائيًا؟', from: 'من', upTo: 'إلى', cutLast: (time) => `احذف آخر ${time}`, cutRange: 'احذف جزءًا',
  cutAsk: 'هل ظهر شيء خاص في الصورة؟', cutText: 'يُحذف نهائيًا من التسجيل والمقاطع والصور على كل الأجهزة. من تابع البث المباشر رآه بالفعل.',
  badRange: 'أدخل بداية ونهاية بعدها، مثل 1:05 و1:30.', badLimit: 'أدخل أرقامًا بلا وحدات.',
  cutNow: 'احذفه من كل مكان الآن', cutDone: 'تم الحذف.', wasCut: 'محذوف', exportMp4: 'تصدير MP4', downloadMp4: 'تنزيل MP4',
  storage: 'التخزين', siteLimit: 'حد هذا الموقع', keepDays: 'أيام الاحتفاظ', keepGib: 'الحجم المحفوظ (GiB)',
  keepHint: 'تُحذف التسجيلات الزائدة فورًا بدءًا بالأقدم، وتبقى المقاطع. فارغ: بلا حد.', allowClips: 'السماح بمقاطع جديدة',
};
