import { assemblePackage } from './assemblePackage.mjs'
import { adaptManifest } from './packedManifest.mjs'
import { prepare } from './prepare.mjs'
import { at } from './project.mjs'
import { main } from './runStep.mjs'

/** `npm run build`. `--no-web-ui` stops after the server. `--package` also writes the package's contents to `bundle`. */
await main(async () => {
  await prepare({ webUi: !process.argv.includes('--no-web-ui'), useBasePath: true })
  if (!process.argv.includes('--package')) return
  await assemblePackage(at('bundle'))
  if (process.env.npm_command === 'pack') adaptManifest(at('package.json'), 'tarball')
})
