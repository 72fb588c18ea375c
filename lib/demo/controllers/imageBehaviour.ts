/** Image tag suffixes that the scenarios use for broken releases. */
export const badTags = { missing: '-rcl', crashing: '-debug' } as const

export function imageBehaviour(image: string): 'fine' | 'missing' | 'crashing' {
  if (image.endsWith(badTags.missing)) return 'missing'
  if (image.endsWith(badTags.crashing)) return 'crashing'
  return 'fine'
}
