/** The operations that exports use. Our extract of the vendor's description lacks them, so they follow upsun/cli. */
import {
  accepted,
  environment,
  inPath,
  notInVendors,
  operation,
  type Paths,
  project,
  requiresBody,
} from './operationBuilders';
import {
  anything,
  closed,
  flag,
  list,
  map,
  oneOf,
  open,
  orNull,
  type Schema,
  text,
} from './schemaBuilders';

const PROJECT = '/projects/{projectId}';
const ENVIRONMENT = `${PROJECT}/environments/{environmentId}`;

const withBody = (schema: Schema): Schema => ({ ...notInVendors, ...requiresBody(schema) });

function variablePaths(
  parent: string,
  level: string,
  parameters: typeof project,
  ofLevel: Record<string, Schema> = {},
): Paths {
  const required = { name: text, value: text };
  const optional = {
    attributes: map(text),
    is_json: flag,
    is_sensitive: flag,
    visible_build: flag,
    visible_runtime: flag,
    application_scope: list(text),
    ...ofLevel,
  };
  const variable = open({ id: text, name: text, ...optional }, { value: text });
  const ofOne = [...parameters, inPath('variableId')];
  const patch = withBody(closed({}, { ...required, ...optional }));
  return {
    [`${parent}/variables`]: {
      get: operation(`list-${level}-variables`, parameters, list(variable), notInVendors),
      post: operation(
        `create-${level}-variables`,
        parameters,
        accepted,
        withBody(closed(required, optional)),
      ),
    },
    [`${parent}/variables/{variableId}`]: {
      get: operation(`get-${level}-variables`, ofOne, variable, notInVendors),
      patch: operation(`update-${level}-variables`, ofOne, accepted, patch),
      delete: operation(`delete-${level}-variables`, ofOne, accepted, notInVendors),
    },
  };
}

const apps = map(open({ name: text, type: text, mounts: map(open({ source: text })) }));
const deployment = open({ webapps: apps, workers: apps, services: map(open({ type: text })) });
const branchInput = closed(
  { name: text, title: text },
  { clone_parent: flag, type: oneOf('development', 'staging'), resources: orNull(anything) },
);

export const exportPaths: Paths = {
  '/ssh': {
    post: operation(
      'certify-key',
      [],
      closed({ certificate: text }),
      withBody(closed({ key: text })),
    ),
  },
  [`${ENVIRONMENT}/deployments/current`]: {
    get: operation('get-projects-environments-deployments', environment, deployment, notInVendors),
  },
  [`${ENVIRONMENT}/branch`]: {
    post: operation('branch-environment', environment, accepted, withBody(branchInput)),
  },
  [`${ENVIRONMENT}/redeploy`]: {
    post: operation('redeploy-environment', environment, accepted, notInVendors),
  },
  ...variablePaths(PROJECT, 'projects', project),
  ...variablePaths(ENVIRONMENT, 'projects-environments', environment, {
    is_enabled: flag,
    is_inheritable: flag,
  }),
};
