import { z } from 'zod'

export const text = z.string().min(1)
export const list = z.preprocess((written) => (typeof written === 'string' ? [written] : written), z.array(text).min(1))
/** A duration or a size, which is parsed later. YAML reads a value without a unit as a number. */
export const quantity = z.preprocess((written) => (typeof written === 'number' ? String(written) : written), text)

/** An optional key with its description and default for the generated reference. */
export function optionalKey<T extends z.ZodType>(
  schema: T,
  description: string,
  defaultText?: string,
): z.ZodOptional<T> {
  return schema.optional().meta({ description, ...(defaultText === undefined ? {} : { default: defaultText }) })
}
