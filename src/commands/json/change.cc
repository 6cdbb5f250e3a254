#include "commands/json/change.h"

#include <fmt/core.h>

#include "commands/json/valkey_paths.h"
#include "data/documents/recipe.h"
#include "data/documents/text.h"

namespace banyan::json_commands {

namespace {

store::Entry* make_entry(Bytes key, Document document) {
  store::Entry* const entry = store::Entry::make_collection(key, DocumentBody::kType);
  DocumentBody::assign(entry->body(), std::move(document));
  return entry;
}

// Edits up to this size are always logged as they are, because they tell a reader of the log more.
constexpr std::size_t kEditBytesKept = 4096;

// Returns the size of the steps with which both locations begin.
std::size_t common_bytes(Bytes a, Bytes b) {
  Bytes rest = a;
  while (!rest.empty() && b.starts_with(Value(rest.data()).bytes()))
    b.remove_prefix(documents::take_step(rest).size());
  return a.size() - rest.size();
}

}  // namespace

Result<> Change::open(std::size_t key) {
  key_ = &call_.key(key);
  place_ = call_.db.place(*key_);
  if (!place_) return {};
  if (place_.entry()->type() != DocumentBody::kType) return not_a_document();
  allowance_.count_document(key_->text, root());
  return {};
}

Result<Matches> Change::locate(const Path& path) {
  Selector selector(root());
  return allowance_.locate(selector, path.segments);
}

Result<Matches> Change::open_targets(const Path& path, Kind kind) {
  TRY_DO(open());
  if (!place_) return no_such_document();
  TRY(Matches matches, locate(path));
  for (Match& match : matches)
    if (!match.value.is(kind)) match.value = {};
  if (path.is_legacy) {
    std::erase_if(matches, [](const Match& match) { return !match.value; });
    if (matches.empty()) return no_path_to(kind);
  }
  Allowance::Edits each;
  for (const Bytes word : call_.words.subspan(1))
    if (word.data() != path.text.data()) each.bytes += word.size();
  TRY_DO(allowance_.claim_edits(matches, each));
  return matches;
}

Result<> Change::check_size(std::size_t added, std::size_t removed) const {
  if (!call_.session.is_client()) return {};
  const std::size_t before = place_ ? root().text_size() : 0;
  if (before - std::min(before, removed) + added > std::max(before, documents::kTextBytesMax))
    return fail(
        fmt::format("a document may have at most {} MiB of text", documents::kTextBytesMax >> 20));
  return {};
}

Result<> Change::claim_growth(std::size_t bytes, std::size_t places) {
  TRY_DO(check_size(bytes * places));
  return allowance_.claim_text(bytes * places, places);
}

// `location` is that of the value which the edit replaces, or whose items it adds or removes. An
// edit therefore never moves the scope.
void Change::count_edit(Bytes location) {
  const bool is_first = progress_.edits++ == 0;
  if (!logs_) return;
  if (is_first) {
    progress_.log_start = call_.effects().mark();
    progress_.scope = location;
    return;
  }
  progress_.scope.resize(common_bytes(progress_.scope, location));
  // The scope is not known yet, but cannot be longer than the document.
  progress_.logs_scope |= place_ && is_log_longer_than(root());
}

template <class Edit>
void Change::edit(Bytes location, const Edit& make) {
  count_edit(location);
  values::Body& body = call_.db.writable(place_)->body();
  Document document = DocumentBody::take(body);
  make(document);
  const values::LargeDocument* const large = DocumentBody::lender_of(body);
  const std::size_t shared = editor_.leftovers().shared_bytes();
  if (const std::size_t more = shared - std::exchange(counted_bytes_, shared);
      more > 0 && large != nullptr && large->loan() != nullptr)
    large->loan()->keep_value([] {}, more);
  DocumentBody::assign(body, std::move(document));
}

bool Change::logs_for_valkey() const {
  const commands::Context& context = call_.db.context();
  return logs_ && context.rdb_format == config::RdbFormat::valkey && context.site == nullptr;
}

bool Change::is_log_longer_than(Value value) const {
  const std::size_t logged = call_.effects().mark().size - progress_.log_start.size;
  return call_.db.context().site == nullptr &&
         logged > kEditBytesKept + key_->text.size() + progress_.scope.size() + value.text_size();
}

void Change::log_whole() {
  progress_.scope.clear();
  progress_.logs_scope = true;
}

void Change::log(Bytes command, Bytes location, std::span<const std::string> more) {
  if (logs_for_valkey() && !valkey_can_address(location)) log_whole();
  if (!logs_edits()) return;
  const std::string path = documents::path_of(location);
  std::vector<Bytes> words{command, key_->text, path};
  words.insert(words.end(), more.begin(), more.end());
  call_.effects().instead(words);
}

void Change::log_value(Bytes location, Value value, Bytes text) {
  if (logs_for_valkey() && !valkey_can_address(location)) log_whole();
  if (logs_edits()) log_assignment(location, value, text);
}

void Change::log_assignment(Bytes location, Value value, Bytes text) {
  const std::string written = text.empty() ? json_of(value) : "";
  call_.effects().instead(
      {"JSON.SET", key_->text, documents::path_of(location), text.empty() ? written : text});
  // valkey-json removes the expiry when the root is set.
  if (location.empty() && has_expiry())
    call_.effects().instead({"PEXPIREAT", key_->text, std::to_string(place_.entry()->expiry())});
}

void Change::set_root(Document document, Bytes text) {
  count_edit({});
  log_value({}, document.root(), text);
  if (!place_) return call_.db.insert(*key_, make_entry(key_->text, std::move(document)));
  values::Body& body = call_.db.writable(place_)->body();
  if (DocumentBody::lender_of(body) == nullptr) {
    const Document old = DocumentBody::take(body);
    return DocumentBody::assign(body, std::move(document));
  }
  store::Entry* const other = make_entry({}, std::move(document));
  std::swap(other->body(), body);
  call_.db.dispose(other);
}

void Change::erase_key() {
  call_.db.erase(std::exchange(place_, {}));
  call_.effects().take_back();
  call_.effects().instead({"DEL", key_->text});
  ++progress_.edits;
}

void Change::replace(Bytes location, Value by) {
  if (location.empty()) return set_root(Document(by));
  edit(location, [&](Document& document) { editor_.replace(document, location, by); });
  // Active sites must be able to tell a replacement from a new member.
  if (logs_ && call_.db.context().site != nullptr)
    return log("JSON.SET", location, std::array<std::string, 2>{json_of(by), "XX"});
  log_value(location, by);
}

void Change::update(Bytes location, Value by) {
  edit(location, [&](Document& document) { editor_.replace(document, location, by); });
  if (logs_for_valkey() && by.is(Kind::string) && may_have_zero_byte(by.spelling())) log_whole();
  if (logs_edits())
    log(upper(call_.spec.name), location, std::array{std::string(call_.words.back())});
}

void Change::add_member(Bytes object, Value name, Value value) {
  edit(object, [&](Document& document) { editor_.add_member(document, object, name, value); });
  if (logs_for_valkey() && !valkey_can_add(name.spelling())) log_whole();
  if (logs_edits()) log_value(Location(object).append(name.bytes()), value);
}

// A JSON.DEL that empties the root would delete the key, so that case is logged in other ways.
void Change::remove(Bytes location) {
  Bytes parent = location;
  const Value step = documents::take_last_step(parent);
  if (step.is_int64()) {
    const auto position = static_cast<std::size_t>(step.int64());
    std::vector<std::string> words{std::to_string(position)};
    // The command ignores this word. Another site finds the element by it, if that has moved.
    if (call_.db.context().site != nullptr)
      words.push_back(fingerprint_of(value_at(root(), location)));
    edit(parent, [&](Document& document) { editor_.splice(document, parent, position, 1, {}); });
    return log("JSON.ARRPOP", parent, words);
  }
  edit(parent, [&](Document& document) { editor_.remove_member(document, parent, step); });
  root().count() == 0 ? log_value({}, root()) : log("JSON.DEL", location);
}

void Change::insert(Bytes array, std::size_t count, std::size_t position,
                    std::span<const Document> elements) {
  std::string encoded;
  for (const Document& element : elements) encoded += element.root().bytes();
  edit(array, [&](Document& document) { editor_.splice(document, array, position, 0, encoded); });
  if (!logs_edits()) return;
  std::vector<std::string> words;
  if (position < count) words.push_back(std::to_string(position));
  for (const Document& element : elements) words.push_back(json_of(element.root()));
  log(position < count ? "JSON.ARRINSERT" : "JSON.ARRAPPEND", array, words);
}

void Change::keep_range(Bytes array, std::size_t count, std::size_t begin, std::size_t end) {
  if (begin >= end) return replace(array, Scalar::empty(Kind::array).value());
  edit(array, [&](Document& document) {
    editor_.splice(document, array, end, count - end, {});
    editor_.splice(document, array, 0, begin, {});
  });
  log("JSON.ARRTRIM", array, std::array{std::to_string(begin), std::to_string(end - 1)});
}

// The keyspace frees large values in the background, but only as the values of entries.
void Change::dispose_of_leftovers() {
  if (documents::Piece* const dropped = editor_.leftovers().take_dropped())
    call_.db.dispose(
        make_entry({}, Document::holding(Scalar::large(documents::kLargeArray, dropped))));
}

void Change::finish(Bytes event, std::size_t times) {
  if (progress_.edits == 0) return;
  if (logs_ && place_ && (progress_.logs_scope || progress_.edits > 1)) {
    const Value scope = value_at(root(), progress_.scope);
    if (progress_.logs_scope || is_log_longer_than(scope)) {
      call_.effects().take_back_to(progress_.log_start);
      log_assignment(progress_.scope, scope);
    }
  }
  progress_.edits = 0;
  progress_.logs_scope = false;
  dispose_of_leftovers();
  for (; times > 0; --times) call_.db.changed(*key_, commands::EventKind::module, event);
}

void reply_counts(Call& call, const Path& path, const Counts& counts) {
  if (!path.is_legacy) call.reply.array(counts.size());
  for (const auto& count : std::span(counts).last(path.is_legacy ? 1 : counts.size()))
    count ? call.reply.integer(static_cast<std::int64_t>(*count)) : call.reply.null();
}

}  // namespace banyan::json_commands
