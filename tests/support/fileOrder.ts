import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** Vitest starts large files first. These run longer than their size suggests. */
const longest = /(smoke\/demo|incidents\/metamorphic|e2e\/(demo|charts)|postgresql\/changes|acceptance\/\w+)\.test/

/** Starts the longest files first, so that no core is idle at the end. A run with `--bail` follows its arguments. */
export class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]) {
    const rankOf = ({ moduleId }: TestSpecification) =>
      this.ctx.config.bail
        ? process.argv.findIndex((argument) => moduleId.endsWith(`/${argument}`))
        : Number(!longest.test(moduleId))
    const ranked = (await super.sort(files))
      .map((file) => ({ file, rank: rankOf(file) }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ file }) => file)
    // A worker keeps its modules only if its next file belongs to the same project.
    const projects = [...new Set(ranked.map(({ project }) => project))]
    return projects.flatMap((project) => ranked.filter((file) => file.project === project))
  }
}
