/** Preloaded into each process through NODE_OPTIONS. SIGUSR2 makes the process write a CPU profile. */
const { writeFileSync } = require('node:fs')
const { Session } = require('node:inspector')
const path = require('node:path')

const { PROFILE_FOLDER = '.', PROFILE_SECONDS = '10' } = process.env
process.on('SIGUSR2', () => {
  const session = new Session()
  session.connect()
  session.post('Profiler.enable')
  session.post('Profiler.start')
  setTimeout(() => {
    session.post('Profiler.stop', (_error, { profile }) => {
      writeFileSync(path.join(PROFILE_FOLDER, path.basename(process.argv[1] ?? '')), JSON.stringify(profile))
    })
  }, Number(PROFILE_SECONDS) * 1000)
})
