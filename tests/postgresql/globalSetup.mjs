/** Vitest runs this once, in its main process, if a file of the `postgresql` suite is selected. */
export default async function setup(project) {
  if (project.config.tags.find(({ name }) => name === 'postgresql').skip) return
  await import('@oxc-node/core/register')
  const { startSharedServer } = await import('./sharedServer.ts')
  const { dispose, ...server } = await startSharedServer()
  project.provide('postgresql', server)
  return dispose
}
