import { prepare } from './prepare.mjs'
import { isWebUiNeeded } from './webUiNeeded.mjs'

/** Builds the web UI before tests that need it. It is a Vitest reporter, because reporters learn the selected files. */
export default class WebUiReporter {
  async onTestRunStart(specifications) {
    if (isWebUiNeeded(specifications.map(({ moduleId }) => moduleId))) await prepare({ webUi: true })
  }
}
