import { LazyCode } from '@/app/_client/lazyCode'

/** The code that draws with Recharts. It is large, so it loads separately and does not delay a screen's text. */
export const drawingCode = new LazyCode(async () => (await import('./Drawing')).default)
