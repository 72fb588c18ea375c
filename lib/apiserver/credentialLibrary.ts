// The package's index would also load its watch, exec and copy clients with their dependencies.
export { KubeConfig } from '@kubernetes/client-node/dist/config.js'
export { PortForward } from '@kubernetes/client-node/dist/portforward.js'
