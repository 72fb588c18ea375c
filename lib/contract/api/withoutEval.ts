import { z } from 'zod'

// Zod compiles schemas with eval if it can. The Content Security Policy forbids that, and would report each attempt.
if (typeof document !== 'undefined') z.config({ jitless: true })
