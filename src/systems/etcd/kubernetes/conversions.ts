import {
  isObject,
  type JsonObject,
  listAt,
  objectAt,
  omitKeys,
  pickKeys,
} from '../../shared/jsonValues';

/** Applies what the API server changes between its storage and its responses, apart from defaults. */
export function asServed(object: JsonObject): JsonObject {
  const spec = objectAt(object, 'spec');
  switch (object['apiVersion']) {
    case 'apiextensions.k8s.io/v1beta1':
      return { ...object, apiVersion: 'apiextensions.k8s.io/v1', spec: crdSpecOf(spec) };
    case 'apiregistration.k8s.io/v1beta1':
      return { ...object, apiVersion: 'apiregistration.k8s.io/v1' };
    case 'apps/v1':
      for (const claim of listAt(spec, 'volumeClaimTemplates').filter(isObject))
        Object.assign(claim, { apiVersion: 'v1', kind: 'PersistentVolumeClaim' });
  }
  return object;
}

/** In `v1beta1`, what all versions share is written once. */
function crdSpecOf(spec: JsonObject): JsonObject {
  const { validation, preserveUnknownFields } = spec;
  const shared = {
    ...(isObject(validation) && { schema: validation }),
    ...pickKeys(spec, 'subresources', 'additionalPrinterColumns', 'selectableFields'),
  };
  const versions = listAt(spec, 'versions').map((own) => {
    const version = { ...shared, ...objectAt(own) };
    const columns = listAt(version, 'additionalPrinterColumns').map((column) => {
      const { JSONPath: jsonPath = '', ...rest } = objectAt(column);
      return { ...rest, jsonPath };
    });
    return { ...version, ...(columns.length > 0 && { additionalPrinterColumns: columns }) };
  });
  const {
    strategy = 'None',
    webhookClientConfig: clientConfig,
    conversionReviewVersions = [],
  } = objectAt(spec, 'conversion');
  return {
    ...omitKeys(spec, 'version', 'validation', 'preserveUnknownFields', ...Object.keys(shared)),
    ...(preserveUnknownFields === true && { preserveUnknownFields }),
    versions,
    conversion: {
      strategy,
      ...(isObject(clientConfig) && { webhook: { clientConfig, conversionReviewVersions } }),
    },
  };
}
