import type { PodRole, ServiceNeeds } from '../../core/ports';
import { namedNamespaces, selectionOf } from './archive/selection';
import { DATA_ANNOTATION, type Settings, settingsSchema } from './settings';

const LIST_ALL = { apiGroups: ['*'], resources: ['*'], verbs: ['list'] };
const READ_CLUSTER = [
  LIST_ALL,
  { apiGroups: [''], resources: ['namespaces'], resourceNames: ['kube-system'], verbs: ['get'] },
];
const READ_NAMESPACE = [
  LIST_ALL,
  { apiGroups: [''], resources: ['namespaces'], verbs: ['get'] },
  {
    apiGroups: [''],
    resources: ['configmaps'],
    resourceNames: ['kube-root-ca.crt'],
    verbs: ['get'],
  },
];
const READ_DATA = [
  { apiGroups: ['batch'], resources: ['jobs'], verbs: ['create', 'patch', 'delete'] },
  { apiGroups: [''], resources: ['pods'], verbs: ['list', 'create'] },
  { apiGroups: [''], resources: ['pods/exec'], verbs: ['get', 'create'] },
  // For the temporary pods of databases, which also run without it.
  { apiGroups: ['networking.k8s.io'], resources: ['networkpolicies'], verbs: ['create'] },
];
const STOP_WORKLOADS = [
  {
    apiGroups: ['apps', 'batch'],
    resources: ['deployments', 'statefulsets', 'replicasets', 'cronjobs'],
    verbs: ['get', 'patch'],
  },
];
const READ_LABELS = [{ apiGroups: [''], resources: ['namespaces'], verbs: ['list'] }];

export function serviceNeeds(connection: unknown): ServiceNeeds {
  const settings = settingsSchema.parse(connection);
  const { kubeconfig, context } = settings;
  const always = { writesHome: true, ownVolumeAnnotations: { [DATA_ANNOTATION]: 'false' } };
  if ((kubeconfig ?? context) === undefined)
    return { ...always, podRoles: backupRoles(settings), hostOnly: [] };
  const missing =
    kubeconfig === undefined
      ? 'a kubeconfig: set "kubeconfig", or remove "context" to use the service account of a pod'
      : 'the files and the credential plugin that the kubeconfig names, if any';
  return { ...always, hostOnly: [missing] };
}

function backupRoles(settings: Settings): PodRole[] {
  const selection = selectionOf(settings, []);
  const named = namedNamespaces(selection);
  const whereSelected = (rules: PodRole['rules']) =>
    (named ?? [undefined]).map((namespace) => ({ namespace, rules }));
  return [
    ...(named === undefined || selection.clusterObjects
      ? [{ namespace: undefined, rules: READ_CLUSTER }]
      : [
          ...whereSelected(READ_NAMESPACE),
          ...(selection.namespaces.labels ? [{ namespace: undefined, rules: READ_LABELS }] : []),
        ]),
    ...(settings.incremental ? whereSelected(READ_DATA) : []),
    ...(settings.incremental && settings.claims?.stop?.length ? whereSelected(STOP_WORKLOADS) : []),
  ];
}
