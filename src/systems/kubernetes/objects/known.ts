import { groupOf, type Resource } from './resource';

export const CRDS = 'customresourcedefinitions.apiextensions.k8s.io';
export const CLASSES = 'storageclasses.storage.k8s.io';
export const EVENTS = { id: 'events', apiVersion: 'v1', kind: 'Event', namespaced: true };
export const CLAIMS = 'persistentvolumeclaims';
export const VOLUMES: Resource = {
  id: 'persistentvolumes',
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  namespaced: false,
};

const BUILT_IN_GROUP =
  /^([a-z]*|(admissionregistration|apiextensions|apiregistration|certificates|coordination|discovery|events|flowcontrol\.apiserver|networking|node|rbac\.authorization|resource|scheduling|storage)\.k8s\.io)$/;

export function isCustom({ apiVersion }: Pick<Resource, 'apiVersion'>): boolean {
  return !BUILT_IN_GROUP.test(groupOf(apiVersion));
}

export const CLAIM_RESOURCE = {
  id: CLAIMS,
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  namespaced: true,
};
