/** The steps of the demo's start, in order. A demo that resumes its history has only the last one. */
export const demoSteps = ['generate', 'changes', 'workloads', 'members', 'incidents', 'alerts', 'connect'] as const
export type DemoStep = (typeof demoSteps)[number]
