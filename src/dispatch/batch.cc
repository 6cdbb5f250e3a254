#include "dispatch/batch.h"
#include "resp/index_writes.h"

namespace banyan::dispatch {

using commands::Flag;
using commands::has;

void Batch::clear() {
  words_.clear();
  keys_.clear();
  requests_.clear();
  names_members_ = is_broken_ = false;
  consumed_ = 0;
}

void Batch::release() {
  clear();
  const auto release = []<class Vector>(Vector& vector) { Vector().swap(vector); };
  release(words_);
  release(keys_);
  release(candidates_);
  release(probes_);
  release(positions_);
}

bool Batch::parse(resp::RequestParser& parser, const resp::Limits& limits, Bytes input,
                  bool is_stream) {
  clear();
  std::size_t at = 0;
  while (at < input.size() && requests_.size() < kRequestsMax && words_.size() < kWordsMax) {
    const auto first = static_cast<std::uint32_t>(words_.size());
    const auto parsed = parser.parse(input.substr(at), limits, words_);
    if (parsed != resp::RequestParser::Outcome::command) {
      is_broken_ = parsed == resp::RequestParser::Outcome::protocol_error;
      return false;
    }
    const std::size_t begin = at;
    consumed_ = at += parser.consumed();
    const auto count = static_cast<std::uint32_t>(words_.size()) - first;
    if (count == 0) continue;
    Request& request = requests_.emplace_back(first, count, begin, at);
    request.key = static_cast<std::uint32_t>(keys_.size());
    const Bytes name = words_[first];
    const Request* const before = requests_.size() > 1 ? &request - 1 : nullptr;
    // Pipelines often say the same again, with the same key.
    const bool is_same =
        before != nullptr && before->found.only_key != 0 && same_bytes(words_[before->word], name);
    request.found = is_same     ? before->found
                    : is_stream ? registry_.look_up_in_stream(name)
                                : registry_.look_up(name);
    prepare(request);
    if (parser.owns_words()) return true;
    if (request.found.spec != nullptr && has(request.found.spec->flags, Flag::ends_batch))
      return true;
  }
  CHECK(at <= input.size());
  return at < input.size();
}

void Batch::take(std::span<const std::span<const Bytes>> commands) {
  clear();
  for (const std::span<const Bytes> words : commands) {
    const auto first = static_cast<std::uint32_t>(words_.size());
    words_.insert(words_.end(), words.begin(), words.end());
    Request& request = requests_.emplace_back(first, static_cast<std::uint32_t>(words.size()),
                                              std::size_t{0}, std::size_t{0});
    request.key = static_cast<std::uint32_t>(keys_.size());
    const Request* const before = requests_.size() > 1 ? &request - 1 : nullptr;
    const bool is_same = before != nullptr && before->found.only_key != 0 &&
                         same_bytes(words_[before->word], words[0]);
    request.found = is_same ? before->found : registry_.look_up_in_stream(words[0]);
    if (request.found.only_key == 0)
      if (const Bytes name = resp::index_command_of(words); !name.empty())
        request.found = registry_.look_up_in_stream(name);
    prepare(request);
  }
}

void Batch::add_key(Request& request, Bytes text) {
  const bool is_same = !keys_.empty() && same_bytes(keys_.back().text, text);
  store::Key& key = is_same ? keys_.emplace_back(keys_.back()) : keys_.emplace_back();
  if (is_same) {
    key.text = text;  // a handler may ask where among its words the key stands
  } else {
    keyspace_.fill_key(key, text);
  }
  ++request.key_count;
}

// Finds the keys of a command that has been looked up.
void Batch::prepare(Request& request) {
  const Bytes* const words = words_.data() + request.word;
  const commands::Found& found = request.found;
  if (found.only_key == 0 || !found.spec->arity.accepts(request.word_count)) [[unlikely]]
    return prepare_with_care(request);
  request.is_plain = true;
  names_members_ |= found.names_members != 0;
  add_key(request, words[found.only_key]);
}

void Batch::prepare_with_care(Request& request) {
  const std::span<Bytes> words(words_.data() + request.word, request.word_count);
  commands::Found& found = request.found;
  if (found.spec == nullptr) return;
  // Whatever a client must say, what it says goes on under the original name: into the log, first
  // of all.
  if (registry_.has_renames()) words[0] = found.spec->name;
  const bool has_subcommands = !found.spec->subcommands.empty();
  if (has_subcommands && words.size() > 1) found = commands::Registry::resolve(found, words);
  if (!found.spec->arity.accepts(words.size())) return;
  request.is_plain = !has_subcommands && found.spec->group != commands::Group::scripting &&
                     !has(found.spec->flags, Flag::exclusive | Flag::main_worker);
  names_members_ |= found.names_members != 0;
  positions_.clear();
  (void)commands::find_keys(*found.spec, words, positions_);  // the handler refuses a bad count
  for (const commands::KeyPosition& position : positions_) add_key(request, words[position.word]);
  request.reads_any_key = found.spec->reads_any_key != nullptr && found.spec->reads_any_key(words);
}

}  // namespace banyan::dispatch
