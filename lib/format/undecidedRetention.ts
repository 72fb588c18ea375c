import { defaultPeriodsText, type RoutineClass } from '../contract/api/constants'

/** Says what an admin has to decide about the classes that have no period. */

const listOf = (names: readonly string[]) => new Intl.ListFormat('en-GB').format(names)

export function undecidedRetentionText(classes: readonly RoutineClass[], isInFile: boolean): string {
  const kept = `No period is set for ${listOf(classes)}. The defaults would delete older changes, so they do not apply yet.`
  return isInFile
    ? `${kept} To apply them, add "${defaultPeriodsText(classes)}" to retention in the configuration file, one per line. To keep a class, set it to forever.`
    : `${kept} Save a policy in Settings > Storage.`
}
