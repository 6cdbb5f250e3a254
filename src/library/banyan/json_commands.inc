// The commands for JSON documents, which are included like those of commands.inc. Values are JSON
// text, so a string needs its quotes. json.h describes the results.

// ---- Values of any type.
R<std::int64_t> json_clear(Word key, Word path = "$") {
  return go<std::int64_t>({"JSON.CLEAR", key, path});
}
R<JsonMatches<std::int64_t>> json_debug_memory(Word key, Word path = "$") {
  return go<JsonMatches<std::int64_t>>({"JSON.DEBUG", "MEMORY", key, path});
}
R<std::int64_t> json_del(Word key, Word path = "$") {
  return go<std::int64_t>({"JSON.DEL", key, path});
}
// Returns the document itself, or for a JSONPath the text of an array of its matches.
R<std::optional<std::string>> json_get(Word key, const Words& options_and_paths = {}) {
  return go<std::optional<std::string>>({"JSON.GET", key}, options_and_paths);
}
R<bool> json_merge(Word key, Word path, Word patch) {
  return go<bool>({"JSON.MERGE", key, path, patch});
}
R<std::vector<std::optional<std::string>>> json_mget(const Words& keys, Word path) {
  return go<std::vector<std::optional<std::string>>>({"JSON.MGET"}, keys, {path});
}
R<bool> json_mset(const Words& keys_paths_and_values) {
  return go<bool>({"JSON.MSET"}, keys_paths_and_values);
}
R<Reply> json_resp(Word key, Word path = "$") { return go<Reply>({"JSON.RESP", key, path}); }
R<bool> json_set(Word key, Word path, Word value, const Words& more = {}) {
  return go<bool>({"JSON.SET", key, path, value}, more);
}
R<JsonTypes> json_type(Word key, Word path = "$") {
  return go<JsonTypes>({"JSON.TYPE", key, path});
}

// ---- Numbers, booleans and strings. With T = std::int64_t, large integers are not rounded.
template <class T = double>
R<JsonMatches<T>> json_numincrby(Word key, Word path, Word by) {
  return go<JsonMatches<T>>({"JSON.NUMINCRBY", key, path, by});
}
template <class T = double>
R<JsonMatches<T>> json_nummultby(Word key, Word path, Word by) {
  return go<JsonMatches<T>>({"JSON.NUMMULTBY", key, path, by});
}
template <class T = double>
R<JsonMatches<T>> json_numpowby(Word key, Word path, Word exponent) {
  return go<JsonMatches<T>>({"JSON.NUMPOWBY", key, path, exponent});
}
R<JsonMatches<std::int64_t>> json_strappend(Word key, Word path, Word value) {
  return go<JsonMatches<std::int64_t>>({"JSON.STRAPPEND", key, path, value});
}
R<JsonMatches<std::int64_t>> json_strlen(Word key, Word path = "$") {
  return go<JsonMatches<std::int64_t>>({"JSON.STRLEN", key, path});
}
R<JsonMatches<bool>> json_toggle(Word key, Word path) {
  return go<JsonMatches<bool>>({"JSON.TOGGLE", key, path});
}

// ---- Arrays and objects.
R<JsonMatches<std::int64_t>> json_arrappend(Word key, Word path, const Words& values) {
  return go<JsonMatches<std::int64_t>>({"JSON.ARRAPPEND", key, path}, values);
}
R<JsonMatches<std::int64_t>> json_arrindex(Word key, Word path, Word value,
                                           const Words& more = {}) {
  return go<JsonMatches<std::int64_t>>({"JSON.ARRINDEX", key, path, value}, more);
}
R<JsonMatches<std::int64_t>> json_arrinsert(Word key, Word path, Word index, const Words& values) {
  return go<JsonMatches<std::int64_t>>({"JSON.ARRINSERT", key, path, index}, values);
}
R<JsonMatches<std::int64_t>> json_arrlen(Word key, Word path = "$") {
  return go<JsonMatches<std::int64_t>>({"JSON.ARRLEN", key, path});
}
R<JsonMatches<std::string>> json_arrpop(Word key, Word path = "$", Word index = -1) {
  return go<JsonMatches<std::string>>({"JSON.ARRPOP", key, path, index});
}
R<JsonMatches<std::int64_t>> json_arrtrim(Word key, Word path, Word first, Word last) {
  return go<JsonMatches<std::int64_t>>({"JSON.ARRTRIM", key, path, first, last});
}
R<JsonMatches<std::vector<std::string>>> json_objkeys(Word key, Word path = "$") {
  return go<JsonMatches<std::vector<std::string>>>({"JSON.OBJKEYS", key, path});
}
R<JsonMatches<std::int64_t>> json_objlen(Word key, Word path = "$") {
  return go<JsonMatches<std::int64_t>>({"JSON.OBJLEN", key, path});
}
