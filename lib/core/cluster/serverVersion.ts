/** Compares dotted versions such as `3.5.30`; anything after the numbers (`-alpha.0`) is ignored. */
export function compareVersions(a: string, b: string): number {
  const left = numbersOf(a)
  const right = numbersOf(b)
  for (let i = 0; i < 3; i++) {
    const difference = (left[i] ?? 0) - (right[i] ?? 0)
    if (difference !== 0) return Math.sign(difference)
  }
  return 0
}

/** True if the version contains a fix. `fixedIn` lists the first fixed release of each minor version. */
export function hasFix(version: string, fixedIn: readonly string[]): boolean {
  const [major = 0, minor = 0] = numbersOf(version)
  const sameLine = fixedIn.find((fix) => {
    const [fixMajor, fixMinor] = numbersOf(fix)
    return fixMajor === major && fixMinor === minor
  })
  if (sameLine) return compareVersions(version, sameLine) >= 0
  // An unlisted minor version has the fix only if it is newer than every listed release.
  return fixedIn.every((fix) => compareVersions(version, fix) > 0)
}

function numbersOf(version: string): number[] {
  return (version.match(/\d+/g) ?? []).slice(0, 3).map(Number)
}

export const minorVersion = (release: string) => release.split('.', 2).join('.')

/**
 * Whether a known bug makes this etcd version critical. That requires a bug that loses data, and one of two conditions:
 * a patch release of the same minor version fixes the bug, or the running version is older than 3.4.
 */
export function needsPatch(version: string, { losesData, fixedIn }: { losesData: boolean; fixedIn: string }): boolean {
  return losesData && (minorVersion(fixedIn) === minorVersion(version) || compareVersions(version, '3.4') < 0)
}
