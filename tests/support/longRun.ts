/** True under `npm run test:acceptance`. `npm test` runs a short version of each acceptance test. */
export const isLongRun = process.env.ETCDSCOPE_TEST_LONG === '1'
