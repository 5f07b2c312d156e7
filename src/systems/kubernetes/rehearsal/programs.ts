import type { Environment } from '../../shared/http/settings';
import { checkIsolation, type IsolatedServer } from '../../shared/isolatedProgram';
import { kubernetesErrors } from '../errors';

export const CONTROL_PLANE: IsolatedServer = {
  title: 'Kubernetes',
  programs: ['kube-apiserver', 'etcd'],
  refuse: kubernetesErrors.noRehearsal,
};

/** @throws `kubernetes.noRehearsal` if this machine can't run an isolated control plane */
export function checkPrograms(env: Environment): Promise<void> {
  return checkIsolation(CONTROL_PLANE, env);
}
