/** An OpenAPI 3.0 schema. The helpers below build them. */
export type Schema = Readonly<Record<string, unknown>>;

export const text: Schema = { type: 'string' };
export const flag: Schema = { type: 'boolean' };
export const integer: Schema = { type: 'integer' };
export const float: Schema = { type: 'number', format: 'float' };
export const anything: Schema = { type: 'object' };

export const formatted = (format: string): Schema => ({ type: 'string', format });
/** RFC 3339. */
export const dateTime = formatted('date-time');

export const orNull = (schema: Schema): Schema => {
  const values = schema['enum'];
  // An enum must list null, even if it is `nullable`.
  return {
    ...schema,
    nullable: true,
    ...(Array.isArray(values) ? { enum: [...(values as unknown[]), null] } : {}),
  };
};
export const oneOf = (...values: string[]): Schema => ({ type: 'string', enum: values });
export const list = (items: Schema): Schema => ({ type: 'array', items });
export const map = (values: Schema): Schema => ({ type: 'object', additionalProperties: values });

type Properties = Readonly<Record<string, Schema>>;

/** An object that allows additional properties. */
export const open = (required: Properties, optional: Properties = {}): Schema => ({
  type: 'object',
  properties: { ...required, ...optional },
  ...(Object.keys(required).length > 0 ? { required: Object.keys(required) } : {}),
});

export const closed = (required: Properties, optional: Properties = {}): Schema => ({
  ...open(required, optional),
  additionalProperties: false,
});

/** Marks additions to the vendor's description, taken from the vendor's clients and documentation. */
export const NOT_IN_VENDOR_SPEC = 'x-beyond-vendor';
export const beyond = (schema: Schema): Schema => ({ ...schema, [NOT_IN_VENDOR_SPEC]: true });

const link = open({ href: text });

/** Adds HAL links to a resource. The vendor's description omits them. */
export const withLinks = (schema: Schema, more: Properties = {}): Schema => ({
  ...schema,
  properties: {
    ...(schema['properties'] as Properties),
    _links: beyond(map(link)),
    ...more,
  },
});
