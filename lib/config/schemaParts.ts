import { z } from 'zod'

export const text = z.string().min(1)
/** One text is a list of one. */
export const list = z.preprocess((written) => (typeof written === 'string' ? [written] : written), z.array(text).min(1))
/** A duration or a size, read by lib/core/quantity. YAML makes a number of one without its unit. */
export const quantity = z.preprocess((written) => (typeof written === 'number' ? String(written) : written), text)

/** An optional key, with what it means and what holds where it is absent, in words. */
export function may<T extends z.ZodType>(schema: T, description: string, absent?: string): z.ZodOptional<T> {
  return schema.optional().meta({ description, ...(absent === undefined ? {} : { default: absent }) })
}
