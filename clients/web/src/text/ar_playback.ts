// The texts of the players' figures in Arabic.
import type { playback as english } from './en_playback';

export const playback: typeof english = {
  playback: 'التشغيل في الساعة الأخيرة',
  withoutStalls: 'من وقت المشاهدة بلا توقف',
  stallGoalMet: (goal) => `تحقق الهدف وهو ${goal}.`,
  stallGoalMissed: (goal) => `دون الهدف وهو ${goal}. تحقق من اتصال برنامج البث ومن حمل الأجهزة.`,
  viewingTime: 'وقت المشاهدة المُبلَّغ عنه',
  stalls: 'مرات التوقف',
  playerErrors: 'الأخطاء',
  startTime: 'متوسط وقت البدء',
  noPlayback: 'لم يصل تقرير من أي مشغّل بعد.',
  playbackIncomplete: 'أحد الأجهزة لا يستجيب، فمشاهدوه غير محسوبين هنا.',
};
