/** True under `npm run test:acceptance`. `npm test` runs a short version of each acceptance test. */
export const isLongRun = process.env.ETCDSCOPE_TEST_LONG === '1'

/** The size of a scenario in `npm test`, and in `npm run test:acceptance`. */
export const byRun = <T>(short: T, long: T): T => (isLongRun ? long : short)
