// The package's index would also load its watch, exec and copy clients with their dependencies.
export { KubeConfig } from '@kubernetes/client-node/dist/config.js'
export {
  type ExecCredentialPluginPolicy,
  lookPath,
  validateExecCredentialPluginPolicy,
} from '@kubernetes/client-node/dist/exec_credential_policy.js'
export { PortForward } from '@kubernetes/client-node/dist/portforward.js'
