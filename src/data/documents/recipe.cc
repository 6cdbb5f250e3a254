#include "data/documents/recipe.h"

#include <vector>

#include "data/documents/spelling.h"
#include "data/documents/text.h"

namespace banyan::documents {
namespace {

using encodings::RecipeWriter;

Bytes empty_text_of(Value container) { return container.is(Kind::array) ? "[]" : "{}"; }

// RedisJSON and valkey-json read some characters in a path differently.
bool has_plain_names(Value container) {
  if (container.is(Kind::array)) return true;
  for (const Item& member : Items(container))
    if (const Bytes name = member.name.spelling();
        name.empty() || name.find_first_of("\\/~") != Bytes::npos)
      return false;
  return true;
}

// Writes the next items of one container, up to and including the first that is divided itself.
class RunWriter {
 public:
  RunWriter(RecipeWriter& out, Value container, Location location)
      : out_(out), container_(container), location_(std::move(location)) {}

  // Advances `next`, and returns true if the last item has been left empty.
  bool write(std::size_t& next) {
    // Each command repeats the path, so it must be short beside the items.
    constexpr std::size_t kWholeBytesMax = 32UL * 1024, kLocationBytesMax = 256;
    bool descends = false;
    for (const Item& item : Items(container_, next)) {
      descends = item.value.is_container() && item.value.text_size() > kWholeBytesMax &&
                 location_.size() + (item.name ? item.name.size() : 0) <= kLocationBytesMax &&
                 (out_.is_for_banyan() || has_plain_names(item.value));
      item.name ? add_member(item, descends) : add_element(item.value, descends);
      ++next;
      if (descends || text_.size() >= out_.work_left()) break;
    }
    container_.is(Kind::array) ? end_elements() : end_members();
    return descends;
  }

 private:
  static void append_text(std::string& to, Value value, bool is_left_empty) {
    is_left_empty ? void(to += empty_text_of(value)) : append_json(to, value);
  }
  void add_element(Value value, bool is_left_empty) {
    append_text(text_, value, is_left_empty);
    ends_.push_back(text_.size());
  }
  void end_elements() {
    const std::string path = path_of(location_);
    std::vector<Bytes> words{path};
    std::size_t begin = 0;
    for (const std::size_t end : ends_) {
      words.push_back(Bytes(text_).substr(begin, end - begin));
      begin = end;
    }
    out_.command("JSON.ARRAPPEND", words);
  }
  // JSON.MERGE adds many members at once. But Valkey lacks it, and it leaves out nulls.
  void add_member(const Item& member, bool is_left_empty) {
    value_.clear();
    append_text(value_, member.value, is_left_empty);
    if (out_.is_for_banyan() && !value_.contains("null")) {
      text_.append(text_.empty() ? "{\"" : ",\"").append(member.name.spelling()).append("\":");
      text_ += value_;
      return;
    }
    end_members();
    out_.command("JSON.SET", {path_of(location_ + std::string(member.name.bytes())), value_});
  }
  void end_members() {
    if (!text_.empty()) out_.command("JSON.MERGE", {path_of(location_), text_ += '}'});
    text_.clear();
  }

  RecipeWriter& out_;
  const Value container_;
  const Location location_;
  std::string text_, value_;
  std::vector<std::size_t> ends_;  // of the elements in `text_`
};

}  // namespace

bool is_divided(Value root, const encodings::Division& division) {
  return root.is_container() && root.text_size() >= division.bytes_min &&
         (division.is_for_banyan || has_plain_names(root));
}

bool write_recipe(RecipeWriter& out, Value root) {
  // The next position in each container that is being filled, from the root down.
  auto& next = out.notes<std::vector<std::size_t>>();
  if (next.empty()) {
    out.command("JSON.SET", {"$", empty_text_of(root)});
    next.push_back(0);
  }
  while (!next.empty() && out.work_left() > 0) {
    Value container = root;
    Location location;
    for (const std::size_t position : std::span(next).first(next.size() - 1)) {
      const Item item = item_at(container, position - 1);
      append_step(location, item);
      container = item.value;
    }
    if (next.back() == container.count()) {
      next.pop_back();
    } else if (RunWriter(out, container, std::move(location)).write(next.back())) {
      next.push_back(0);
    }
  }
  return next.empty();
}

std::string path_of(Bytes location) {
  std::string path = "$", room;
  while (!location.empty()) {
    const Value step = take_step(location);
    if (step.is_int64()) {
      path.append("[").append(std::to_string(step.int64())).append("]");
      continue;
    }
    path += "[\"";
    for (const char c : unspell(step.spelling(), room)) {
      if (c == '"' || c == '\\') path += '\\';
      path += c;
    }
    path += "\"]";
  }
  return path;
}

}  // namespace banyan::documents
