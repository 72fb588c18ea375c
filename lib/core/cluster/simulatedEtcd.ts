/**
 * Simulated members report a pre-release suffix, so that every display of the version shows that they are simulated.
 * The number is the etcd version whose behaviour they imitate.
 */
export const simulatedVersion = '3.5.33-simulated'

export function isSimulated(version: string | null): boolean {
  return version?.endsWith('-simulated') ?? false
}
