import { writeFileSync } from 'node:fs'
import { thirdPartyNotices } from './notices.mjs'
import { prepare } from './prepare.mjs'
import { at } from './project.mjs'
import { main } from './runStep.mjs'

/** `npm run build` creates everything that the package contains. `--no-web-ui` stops after the server. */
await main(async () => {
  const webUi = !process.argv.includes('--no-web-ui')
  await prepare({ webUi, useBasePath: true })
  if (webUi) writeFileSync(at('THIRD_PARTY_NOTICES.txt'), thirdPartyNotices())
})
