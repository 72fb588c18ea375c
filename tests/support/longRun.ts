/** True under `npm run test:acceptance`. Other commands run a short version of each acceptance test. */
export const isLongRun = process.env.ETCDSCOPE_TEST_LONG === '1'

/** Selects the value for the short run or for `npm run test:acceptance`. */
export const shortOrLong = <T>(short: T, long: T): T => (isLongRun ? long : short)

/** Prints progress or a report in the long run. `npm test` prints only failures. */
export function report(text: string): void {
  if (isLongRun)
    process.stdout.write(`${text}
`)
}
