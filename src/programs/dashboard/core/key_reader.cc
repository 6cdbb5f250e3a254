#include "programs/dashboard/core/key_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <memory>

#include "base/number.h"
#include "programs/dashboard/core/opaque_value.h"
#include "programs/dashboard/core/read_limits.h"

namespace banyan::dashboard {
namespace {

using resp::Value;

constexpr std::int64_t kPageBytes = 4 << 20;
constexpr std::size_t kConfirmedReplyBytesMax = std::size_t{128} << 20U;
// A hash with at most this many fields is listed with HKEYS. Its pages are then sorted, and Redis
// before 7.4, which lacks HSCAN NOVALUES, does not send values that nobody has asked for.
constexpr std::int64_t kListedFieldsMax = 2000;
constexpr char kListedMark = 'n';  // begins the `next` of such a hash
constexpr std::uint64_t kArrayIndexMax = ~std::uint64_t{0} - 1;

std::int64_t position_in(Bytes text) {
  std::uint32_t position = 0;
  std::from_chars(text.begin(), text.end(), position);
  return position;
}

// The reply to a simple path is a list. Returns the number in it, or -1 if there is none.
std::int64_t number_at_path(const Value& reply) {
  return reply.items.empty() || reply.items[0].is_null() ? -1 : reply.items[0].integer;
}

// JSON.GET puts the value into brackets. The length is -1 if there is no value.
Element element_at_path(std::string path, const Value& reply) {
  if (reply.text.size() <= 2) return {.length = -1};
  return make_element(std::move(path), reply.text.substr(1, reply.text.size() - 2));
}

class PageReader final : public std::enable_shared_from_this<PageReader> {
 public:
  PageReader(Caller& caller, PageRequest request, OnPage on_page)
      : caller_(caller), request_(std::move(request)), on_page_(std::move(on_page)) {}

  void begin() {
    if (!asks_first() && !request_.is_watched)
      request_.home.server = caller_.open_session(request_.home.server, kConfirmedReplyBytesMax);
    std::vector<client::Words> commands = {{"TYPE", key()}, {"PTTL", key()}};
    for (const std::int64_t samples : {std::int64_t{1}, std::int64_t{5}, kMemorySamples})
      commands.push_back({"MEMORY", "USAGE", key(), "SAMPLES", std::to_string(samples)});
    if (request_.home.map_version)
      commands.push_back({"HGET", std::string(topology::SlotMap::kKey), "version"});
    ask(commands, 2, [this](Replies& replies) { on_type(replies); });
  }

 private:
  using Replies = std::vector<Value>;
  static constexpr std::size_t kAll = ~std::size_t{0};

  const std::string& key() const { return request_.key; }
  bool is_document() const { return page_.type == kDocumentType; }
  bool holds_array() const { return page_.type == "array"; }
  bool has_read_all() const { return request_.from.empty() && read_.elements == page_.size; }
  bool asks_first() const { return request_.is_careful && !request_.is_confirmed; }

  // An error in one of the first `needed` replies ends the read.
  void ask(const std::vector<client::Words>& commands, std::size_t needed,
           std::function<void(Replies&)> next) {
    caller_.call_at(
        request_.home.server, commands,
        [self = shared_from_this(), needed, next = std::move(next)](Result<Replies> replies) {
          if (!replies) return self->on_page_(std::unexpected(replies.error()));
          for (std::size_t i = 0; i < std::min(needed, replies->size()); ++i)
            if (const Result<> checked = check_reply((*replies)[i]); !checked)
              return self->on_page_(std::unexpected(checked.error()));
          next(*replies);
        });
  }

  void on_type(const Replies& replies) {
    const std::optional<std::uint64_t> map_version = request_.home.map_version;
    if (map_version && replies[5].is_error()) return on_page_(fail(replies[5].text));
    if (map_version && replies[5].text != std::to_string(*map_version))
      return on_page_(fail(std::string(kSlotMoves)));
    page_.type = replies[0].text;
    page_.ttl_ms = replies[1].integer;
    memory_ = {replies[2].integer, replies[3].integer, replies[4].integer, request_.home.is_banyan};
    if (memory_.by_many > 0) page_.memory = memory_.by_many;
    if (is_document()) return measure_document();
    const Bytes command = size_command_of(page_.type);
    if (command.empty()) return page_.type == "none" ? finish() : read_summary();
    ask({{std::string(command), key()}}, kAll, [this](Replies& size) {
      page_.size = size[0].integer;
      if (page_.type == "string") return read_string();
      page_.next = request_.from;
      if (page_.next.empty()) page_.next = page_.type == "stream" ? "+" : "0";
      page_.type == "hash" ? read_hash() : read_elements();
    });
  }

  void read_string() {
    // If the string has grown meanwhile, one more byte shows that it is not complete.
    const std::int64_t last = page_.size > kStringBytesMax ? kShownBytesMax - 1 : kStringBytesMax;
    ask({{"GETRANGE", key(), "0", std::to_string(last)}}, kAll, [this](Replies& replies) {
      Element& element = page_.elements.emplace_back(Element{.value = std::move(replies[0].text)});
      if (page_.size <= kStringBytesMax) page_.size = std::ssize(element.value);
      element.length = page_.size;
      if (page_.size <= kStringBytesMax) element.version = version_of(element.value);
      finish();
    });
  }

  // ---- Opaque values. A user who may not run these commands can still see and delete the key.

  void read_summary() {
    OpaqueValue value{.type = opaque_type(page_.type), .memory = page_.memory};
    if (value.type.summary_command.empty()) return read_content(value);
    ask({{std::string(value.type.summary_command), key()}}, 0,
        [this, value](Replies& replies) mutable {
          value.summary = std::move(replies[0]);
          read_content(value);
        });
  }

  void read_content(const OpaqueValue& value) {
    const std::optional<client::Words> command = value.content_command(key());
    if (!command || !request_.from.empty()) return finish_opaque(value, {});
    ask({*command}, 0, [this, value](Replies& replies) { finish_opaque(value, replies[0]); });
  }

  void finish_opaque(const OpaqueValue& value, const Value& content) {
    page_.size = value.size().value_or(0);
    page_.is_size_known = value.size().has_value();
    if (request_.from.empty()) page_.version = version_of(value.evidence(content));
    // A watched read only compares the version, which does not depend on the page.
    if (!holds_array() || request_.is_watched) return on_page_(std::move(page_));
    page_.next = request_.from.empty() ? "0" : request_.from;
    read_elements();
  }

  void read_array(std::int64_t count) {
    const std::string last = std::to_string(kArrayIndexMax);
    ask({{"ARSCAN", key(), page_.next, last, "LIMIT", std::to_string(count)}}, 0,
        [this, count](Replies& replies) {
          const Result<> checked = check_reply(replies[0]);
          if (!checked && !replies[0].text.starts_with("NOPERM"))
            return on_page_(std::unexpected(checked.error()));
          on_array_elements(replies[0].items, count);
          read_elements();
        });
  }

  // An index beyond 63 bits arrives as a text. The elements get no version, as they are not edited.
  void on_array_elements(std::vector<Value>& pairs, std::int64_t count) {
    std::uint64_t index = kArrayIndexMax;
    for (Value& pair : pairs) {
      if (pair.items.size() != 2) continue;
      index = parse_unsigned(pair.items[0].text)
                  .value_or(static_cast<std::uint64_t>(pair.items[0].integer));
      const std::int64_t length = std::ssize(pair.items[1].text);
      add({.name = std::to_string(index),
           .value = std::move(pair.items[1].text),
           .length = length});
    }
    const bool is_last = std::ssize(pairs) < count || index == kArrayIndexMax || has_read_all();
    page_.next = is_last ? "" : std::to_string(index + 1);
  }

  // ---- Documents: a small value is one element. The children of a large one are read like the
  // fields of a hash, and the memory of a child stands for its length until it has been read.

  void measure_document() {
    const std::string& path = request_.path;
    const std::vector<client::Words> commands = {{"JSON.DEBUG", "MEMORY", key(), path},
                                                 {"JSON.ARRLEN", key(), path},
                                                 {"JSON.OBJLEN", key(), path}};
    ask(commands, kAll, [this](Replies& replies) {
      const std::int64_t memory = number_at_path(replies[0]), length = number_at_path(replies[1]);
      if (memory < 0) return finish();
      read_document(memory, std::max(length, number_at_path(replies[2])), length >= 0);
    });
  }

  // `children` is -1 unless the value is an array or an object.
  void read_document(std::int64_t memory, std::int64_t children, bool is_array) {
    page_.size = children < 0 ? 1 : children;
    if (children > 0 && (memory > kComparedMemoryMax || !request_.from.empty()))
      return read_children(is_array);
    page_.needs_confirmation = asks_first() && memory > kUnaskedBytesMax;
    if (page_.needs_confirmation) return finish();
    ask({{"JSON.GET", key(), request_.path}}, kAll, [this, children, is_array](Replies& replies) {
      Element whole = element_at_path(request_.path, replies[0]);
      if (children > 0 && whole.length > kComparedBytesMax) return read_children(is_array);
      if (whole.length >= 0) page_.elements.push_back(std::move(whole));
      finish();
    });
  }

  void read_children(bool is_array) {
    const std::int64_t first = position_in(request_.from);
    const std::int64_t end = std::min(first + kRequestElementsMax, page_.size);
    // No command returns only some of the names of an object.
    if (!is_array && asks_first() && page_.size > kListedFieldsMax) {
      page_.needs_confirmation = true;
      page_.next = std::to_string(first);
      return finish();
    }
    if (end < page_.size) page_.next = std::to_string(end);
    if (is_array) {
      for (std::int64_t i = first; i < end; ++i)
        page_.elements.push_back({.name = fmt::format("{}[{}]", request_.path, i)});
      return measure_fields();
    }
    ask({{"JSON.OBJKEYS", key(), request_.path}}, kAll, [this, first, end](Replies& replies) {
      for (const Value& names : replies[0].items)
        for (std::int64_t i = first; i < std::min(end, std::ssize(names.items)); ++i) {
          const Bytes name = names.items[static_cast<std::size_t>(i)].text;
          page_.elements.push_back({.name = path_of_member(request_.path, name)});
        }
      measure_fields();
    });
  }

  // ---- Hashes: first the names of the fields, then the lengths of their values, then those.

  void read_hash() {
    if (request_.field) {
      page_.next.clear();
      page_.elements.push_back({.name = *request_.field});
      return measure_fields();
    }
    if (request_.from.starts_with(kListedMark) && page_.size > 2 * kListedFieldsMax)
      return on_page_(fail(std::string(kKeyChanged)));
    if (request_.from.empty() ? page_.size <= kListedFieldsMax : request_.from[0] == kListedMark)
      return ask({{"HKEYS", key()}}, kAll, [this](Replies& all) { on_all_fields(all[0].items); });
    const std::string count = std::to_string(kRequestElementsMax);
    ask({{"HSCAN", key(), page_.next, "COUNT", count, "NOVALUES"}}, 0, [this](Replies& replies) {
      if (replies[0].items.size() != 2) return read_elements();
      on_cursor(replies[0].items[0].text);
      for (Value& name : replies[0].items[1].items)
        page_.elements.push_back({.name = std::move(name.text)});
      measure_fields();
    });
  }

  void on_all_fields(std::vector<Value>& names) {
    std::ranges::sort(names, {}, &Value::text);
    const std::int64_t first = position_in(Bytes(page_.next).substr(1));
    const std::int64_t end = std::min(first + kRequestElementsMax, std::ssize(names));
    for (std::int64_t i = first; i < end; ++i)
      page_.elements.push_back({.name = std::move(names[static_cast<std::size_t>(i)].text)});
    page_.next = end < std::ssize(names) ? fmt::format("{}{}", kListedMark, end) : "";
    measure_fields();
  }

  void measure_fields() {
    if (page_.elements.empty()) return finish();
    std::vector<client::Words> commands;
    commands.reserve(page_.elements.size());
    for (const Element& each : page_.elements)
      commands.push_back(is_document() ? client::Words{"JSON.DEBUG", "MEMORY", key(), each.name}
                                       : client::Words{"HSTRLEN", key(), each.name});
    ask(commands, kAll, [this](Replies& lengths) {
      for (std::size_t i = 0; i < lengths.size(); ++i)
        page_.elements[i].length = is_document() ? number_at_path(lengths[i]) : lengths[i].integer;
      read_values(0);
    });
  }

  // Returns whether a value is worth reading. Of a long one, only the beginning will be shown.
  bool wants_value(std::int64_t length) const {
    if (is_document()) return length <= kShownBytesMax;
    if (request_.field) return !asks_first() || length <= kUnaskedBytesMax;
    return length <= kShownBytesMax || (length <= kUnaskedBytesMax && bytes_ < kPageBytes);
  }

  void read_values(std::size_t end) {
    std::vector<client::Words> commands;
    std::vector<std::size_t> asked;
    for (std::int64_t bytes = 0; end < page_.elements.size(); ++end) {
      const Element& element = page_.elements[end];
      if (!wants_value(element.length)) continue;
      bytes += element.length;
      if (!asked.empty() && bytes > kRequestBytes) break;
      bytes_ += element.length;
      asked.push_back(end);
      commands.push_back({is_document() ? "JSON.GET" : "HGET", key(), element.name});
    }
    if (asked.empty()) {
      page_.needs_confirmation = request_.field && !wants_value(page_.elements[0].length);
      // These fields have been removed since their names were read.
      std::erase_if(page_.elements, [](const Element& each) { return each.length < 0; });
      return finish();
    }
    ask(commands, kAll, [this, asked, end](Replies& values) {
      for (std::size_t i = 0; i < asked.size(); ++i) {
        Element& element = page_.elements[asked[i]];
        element = is_document() ? element_at_path(std::move(element.name), values[i])
                                : make_element(std::move(element.name), std::move(values[i].text));
        if (values[i].is_null()) element.length = -1;
      }
      read_values(end);
    });
  }

  // ---- Collections whose elements can be read only as a whole.

  void read_elements() {
    if (asks_first() && may_have_huge_element(page_.type, page_.size, memory_)) {
      page_.needs_confirmation = true;
      return finish();
    }
    const std::int64_t room = request_.elements_max - read_.elements;
    // A SCAN command can return no elements many times in a row.
    if (page_.next.empty() || room <= 0 || bytes_ >= kPageBytes ||
        ++requests_ > 2 * request_.elements_max)
      return finish();
    const std::int64_t count =
        std::min(room, elements_per_request(page_.size, memory_.by_many, read_));
    if (holds_array()) return read_array(count);
    ask({command_for(count)}, kAll, [this, count](Replies& replies) {
      std::vector<Value>& items = replies[0].items;
      if (page_.type == "stream") {
        on_entries(items, count);
      } else if (page_.type == "list" || page_.type == "zset") {
        on_range(items, count);
      } else if (items.size() == 2) {
        on_cursor(items[0].text);
        add_all(items[1].items, 0);
      }
      read_elements();
    });
  }

  client::Words command_for(std::int64_t count) const {
    const std::string& from = page_.next;
    if (page_.type == "stream")
      return {"XREVRANGE", key(), from, "-", "COUNT", std::to_string(count)};
    if (page_.type == "hash" || page_.type == "set")
      return {page_.type == "set" ? "SSCAN" : "HSCAN", key(), from, "COUNT", std::to_string(count)};
    const std::string first = std::to_string(position_in(from));
    const std::string last = std::to_string(position_in(from) + count - 1);
    if (page_.type == "list") return {"LRANGE", key(), first, last};
    return {"ZRANGE", key(), first, last, "WITHSCORES"};
  }

  void on_cursor(const std::string& cursor) { page_.next = cursor == "0" ? "" : cursor; }

  void on_range(std::vector<Value>& items, std::int64_t count) {
    const std::int64_t first = position_in(page_.next);
    add_all(items, first);
    page_.next = !items.empty() && first + count < page_.size ? std::to_string(first + count) : "";
  }

  // `index` is that of the first item, if they are from a list.
  void add_all(std::vector<Value>& items, std::int64_t index) {
    if (page_.type == "list") {
      for (Value& each : items) add(make_element(std::to_string(index++), std::move(each.text)));
    } else if (page_.type == "set") {
      for (Value& each : items) add(make_element(std::move(each.text), ""));
    } else {
      for (std::size_t i = 0; i + 1 < items.size(); i += 2)
        add(make_element(std::move(items[i].text), std::move(items[i + 1].text)));
    }
  }

  void on_entries(std::vector<Value>& entries, std::int64_t count) {
    for (Value& entry : entries) {
      if (entry.items.size() != 2) continue;
      Element element = make_element(std::move(entry.items[0].text), "");
      for (Value& word : entry.items[1].items) {
        element.length += std::ssize(word.text);
        element.fields.push_back(std::move(word.text));
      }
      page_.next = "(" + element.name;
      add(std::move(element));
    }
    if (std::ssize(entries) < count || has_read_all()) page_.next.clear();
  }

  void add(Element element) {
    const std::int64_t bytes = std::ssize(element.name) + element.length;
    bytes_ += bytes;
    read_ = {read_.elements + 1, std::max(read_.largest_bytes, bytes)};
    page_.elements.push_back(std::move(element));
  }

  void finish() {
    // Comparing a version means reading the page again, which must not need a confirmation.
    if (request_.from.empty() && page_.next.empty() && !request_.field && request_.path == "$" &&
        !request_.is_confirmed && !page_.needs_confirmation && !holds_array())
      page_.version = version_of_all(page_.elements);
    on_page_(std::move(page_));
  }

  Caller& caller_;
  PageRequest request_;
  const OnPage on_page_;
  Page page_;
  MemoryEstimates memory_;
  ReadSoFar read_;
  std::int64_t bytes_ = 0, requests_ = 0;
};

}  // namespace

void read_page(Caller& caller, PageRequest request, OnPage on_page) {
  std::make_shared<PageReader>(caller, std::move(request), std::move(on_page))->begin();
}

}  // namespace banyan::dashboard
