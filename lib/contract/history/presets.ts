/** Sets of resources that audits commonly cover. */
export const presetNames = ['rbac', 'secrets', 'admission'] as const
export type PresetName = (typeof presetNames)[number]

export const presets: Readonly<Record<PresetName, { label: string; resources: readonly string[] }>> = {
  rbac: { label: 'RBAC', resources: ['roles', 'rolebindings', 'clusterroles', 'clusterrolebindings'] },
  secrets: { label: 'Secrets', resources: ['secrets'] },
  admission: {
    label: 'Admission configuration',
    resources: [
      'mutatingwebhookconfigurations',
      'validatingwebhookconfigurations',
      'mutatingadmissionpolicies',
      'mutatingadmissionpolicybindings',
      'validatingadmissionpolicies',
      'validatingadmissionpolicybindings',
    ],
  },
}
