import { ScriptError } from './runStep.mjs'

/** Reads ETCDSCOPE_BASE_PATH exactly as the server does. The server must have been bundled. */
export async function requestedBasePath() {
  const setting = await import('../dist/basePathSetting.js')
  try {
    return setting.requestedBasePath(process.env, process.cwd()) ?? ''
  } catch (error) {
    throw new ScriptError(error.message)
  }
}
