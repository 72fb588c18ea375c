/** The fields by which distributions are recognized, as their sources set them. */

const node = (labels: object, nodeInfo: object) => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'cp0', labels },
  status: { nodeInfo },
})

export const nodes = {
  plain: node({}, { kubeletVersion: 'v1.33.4' }),
  k0s: node({}, { kubeletVersion: 'v1.33.4+k0s' }),
  talos: node({}, { osImage: 'Talos (v1.14.0)' }),
  openshift: node({ 'node.openshift.io/os_id': 'rhcos' }, {}),
}

export const infrastructure = (controlPlaneTopology: string) => ({
  apiVersion: 'config.openshift.io/v1',
  kind: 'Infrastructure',
  metadata: { name: 'cluster' },
  status: { controlPlaneTopology },
})
