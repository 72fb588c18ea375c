/** An incident's ID is the start time that it had when it was first stored, such as `20270105T140210Z`. */

export const idAt = (ms: number) => new Date(ms).toISOString().replace(/[-:]|\.\d+/g, '')

/** Returns NaN if the text is not an ID. */
export function timeOfId(id: string): number {
  const parts = /^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)$/.exec(id)
  return parts === null ? Number.NaN : Date.parse(`${parts[1]}-${parts[2]}-${parts[3]}:${parts[4]}:${parts[5]}`)
}

/** A Kubernetes incident has a suffix, such as `20270105T140210Z-3fa9c1d2`. */
export const isProblemId = (id: string): boolean => /^\d{8}T\d{6}Z-[\da-f]{8}$/.test(id)
