// Lets the server add up a hash of the values of each field. It needs read.script.js.
/* global attempt, database, env, infoOf, print, quit, require, say, userCollections */
/* exported requireValues, sayChecksums */

// The keys of a collection may be data, such as dates. Further fields count only in the whole document, which is "".
var MAX_FIELDS = 200;
var HASH_LIMIT = 2147483647;

// Documents expire while they are read, and the server arranges those of a time series by itself.
function hasFixedValues(info) {
  if (info.type !== 'collection' || info.options.expireAfterSeconds !== undefined) return false;
  var indexes = database.getCollection(info.name).getIndexes();
  return indexes.every(function (index) {
    return index.expireAfterSeconds === undefined;
  });
}

// Returns undefined on a server before version 4.4.10, which has no such hash. That hash ignores a number's type and fraction.
function checksumsOf(name) {
  var text = { $convert: { input: '$field.v', to: 'string', onError: '', onNull: '' } };
  var value = ['$field.v', { $type: '$field.v' }, { $cond: [{ $isNumber: '$field.v' }, text, ''] }];
  var fields = { $concatArrays: [[{ k: '', v: '$$ROOT' }], { $objectToArray: '$$ROOT' }] };
  var hash = { $mod: [{ $toHashedIndexKey: { of: value } }, HASH_LIMIT] };
  var reply = attempt(database, {
    aggregate: name,
    pipeline: [
      { $project: { field: fields } },
      { $unwind: '$field' },
      { $group: { _id: '$field.k', sum: { $sum: hash } } },
      { $sort: { _id: 1 } },
      { $limit: MAX_FIELDS },
      { $project: { sum: { $toString: { $toLong: '$sum' } } } },
    ],
    cursor: { batchSize: MAX_FIELDS + 1 },
    allowDiskUse: true,
    collation: { locale: 'simple' },
  });
  if (!reply.ok) return undefined;
  return reply.cursor.firstBatch.map(function (field) {
    return [field._id, field.sum];
  });
}

// For the collections in COLLECTIONS, or for all.
function sayChecksums() {
  var names = JSON.parse(env('COLLECTIONS'));
  userCollections().forEach(function (info) {
    if ((names && names.indexOf(info.name) < 0) || !hasFixedValues(info)) return;
    var checksums = checksumsOf(info.name);
    if (checksums) say('checksums', JSON.stringify([info.name, checksums]));
  });
}

function differingFields(saved, staged) {
  var texts = [saved, staged].map(function (checksums) {
    return checksums.map(String);
  });
  var differing = saved.concat(staged).filter(function (field) {
    return texts[0].indexOf(String(field)) < 0 || texts[1].indexOf(String(field)) < 0;
  });
  return differing
    .map(function (field) {
      return field[0];
    })
    .filter(function (name, at, all) {
      return all.indexOf(name) === at;
    });
}

// The input at /dev/fd/5 has the name and the saved checksums of each collection whose name begins with PREFIX.
function requireValues() {
  // The older shell can't read it.
  if (typeof require === 'undefined') return;
  JSON.parse(require('fs').readFileSync(5, 'utf8')).forEach(function (saved) {
    var name = env('PREFIX') + saved[0];
    var staged = infoOf(name) && checksumsOf(name);
    var differing = staged ? differingFields(saved[1], staged) : [];
    if (differing.length === 0) return;
    var named = differing.filter(Boolean).slice(0, 10).join(', ') || 'one of the last';
    print(
      'These fields of ' + saved[0] + ' would get other values than in the backup: ' + named + '.'
    );
    quit(1);
  });
}
