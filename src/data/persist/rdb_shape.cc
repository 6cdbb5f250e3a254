#include "data/persist/rdb_shape.h"

#include <fmt/core.h>

#include <iterator>
#include <utility>

#include "base/check.h"

namespace banyan::persist {
namespace {

struct TypeFacts {
  std::string_view name;
  std::string_view shape;  // empty: not a type that can be read
};

constexpr TypeFacts kTypes[] = {
    {"string", "s"},
    {"list", "(s)"},
    {"set", "(s)"},
    {"sorted set", "(sd)"},
    {"hash", "(ss)"},
    {"sorted set", "(s8)"},
    {"pre-release module value", ""},
    {"module value", "lm"},
    {"", ""},
    {"hash (zipmap)", "s"},
    {"list (ziplist)", "s"},
    {"set (intset)", "s"},
    {"sorted set (ziplist)", "s"},
    {"hash (ziplist)", "s"},
    {"list (quicklist)", "(s)"},
    {"stream", "(ss)lll(sll(i8l)(s8(i)))"},
    {"hash (listpack)", "s"},
    {"sorted set (listpack)", "s"},
    {"list (quicklist 2)", "(ls)"},
    {"stream 2", "(ss)llllllll(slll(i8l)(s8(i)))"},
    {"set (listpack)", "s"},
    {"stream 3", "(ss)llllllll(slll(i8l)(s88(i)))"},
    {"pre-release hash with expiring fields", "(lss)"},
    {"pre-release hash with expiring fields (listpack)", "s"},
    {"hash with expiring fields", "8(lss)"},
    {"hash with expiring fields (listpack)", "8s"},
    {"stream 4", "(ss)llllllll(slll(i8l)(s88(i)))ll(s(sll))ll"},
    {"stream 5", "(ss)llllllll(slll(i8l)(s88(i))(i))ll(s(sll))ll"},
    {"array", "n(l)[lv]"},
    {"hash with expiring fields (Valkey)", "(ss8)"},
    {"path hash (Valkey)", "(s(ss))"},
};

constexpr TypeFacts kNoType;

// Of the number that a module value begins with.
constexpr std::string_view kLetters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
constexpr unsigned kVersionBits = 10, kLetterBits = 6, kNameLetters = 9;

const TypeFacts& facts_of(RdbType type) {
  const auto index = std::to_underlying(type);
  return index < std::size(kTypes) ? kTypes[index] : kNoType;
}

// The step after the bracket that closes the one at `open`.
std::size_t behind_round(std::string_view steps, std::size_t open) {
  std::size_t depth = 0;
  for (std::size_t at = open;; ++at) {
    if (steps[at] == '(' || steps[at] == '[') ++depth;
    if ((steps[at] == ')' || steps[at] == ']') && --depth == 0) return at + 1;
  }
}

}  // namespace

std::string_view type_name(RdbType type) { return facts_of(type).name; }

std::string module_name(std::uint64_t id) {
  std::string name(kNameLetters, '\0');
  for (std::size_t i = 0; i < kNameLetters; ++i)
    name[kNameLetters - 1 - i] = kLetters[(id >> (kVersionBits + kLetterBits * i)) & 63];
  return name;
}

std::uint64_t module_version(std::uint64_t id) { return id & ((1U << kVersionBits) - 1); }

std::uint64_t module_id(Bytes name, std::uint64_t version) {
  CHECK(name.size() == kNameLetters);
  std::uint64_t id = 0;
  for (const char letter : name) id = id << kLetterBits | kLetters.find(letter);
  return id << kVersionBits | version;
}

Result<std::string_view> payload_shape(RdbType type) {
  const TypeFacts& facts = facts_of(type);
  if (!facts.shape.empty()) return facts.shape;
  const unsigned number = std::to_underlying(type);
  if (facts.name.empty())
    return fail(Errc::corrupt, fmt::format("unknown value type or opcode {}", number));
  return fail(Errc::corrupt, fmt::format("type {} ({}) is not supported", number, facts.name));
}

Error unsupported(RdbType type) {
  return Error(Errc::corrupt, fmt::format("type {} ({}) not supported yet by this build",
                                          std::to_underlying(type), type_name(type)));
}

void ShapeScanner::start(std::size_t position, std::string_view head, std::string_view tail) {
  steps_ = head;
  tail_ = tail;
  at_ = depth_ = 0;
  position_ = position;
  needed_ = 0;
}

Result<std::size_t> ShapeScanner::scan(Bytes bytes, std::uint64_t offset) {
  if (bytes.size() < needed_) return fail(Errc::need_more);
  RdbReader reader(bytes, offset);
  reader.seek(position_);
  while (at_ < steps_.size() || !tail_.empty()) {
    if (at_ == steps_.size()) {
      steps_ = std::exchange(tail_, {});
      at_ = 0;
    }
    if (auto done = step(reader); !done) {
      needed_ = reader.needed();
      return std::unexpected(std::move(done).error());
    }
    position_ = reader.position();
  }
  return position_;
}

// Leaves the scanner as it was when the bytes end inside the step.
Result<> ShapeScanner::step(RdbReader& reader) {
  switch (steps_[at_]) {
    case 's':
      TRY_DO(reader.skip_string());
      break;
    case 'l':
      TRY_DO(reader.length());
      break;
    case 'd':
      TRY_DO(reader.text_double());
      break;
    case '1':
    case '4':
    case '8':
      TRY_DO(reader.raw(static_cast<std::size_t>(steps_[at_] - '0')));
      break;
    case 'i':
      TRY_DO(reader.raw(16));
      break;
    case 'm':
      return module_pair(reader);
    case 'n': {
      TRY(remembered_, reader.length());
      break;
    }
    case 'v':
      TRY_DO(array_value(reader));
      break;
    case '(': {
      TRY(const std::uint64_t count, reader.length());
      open_round(count);
      return {};
    }
    case '[':
      open_round(remembered_);
      return {};
    case ')':
    case ']':
      close_round();
      return {};
    default:
      CHECK(false);
  }
  ++at_;
  return {};
}

Result<> ShapeScanner::array_value(RdbReader& reader) {
  constexpr std::uint64_t kText = 0, kShortText = 3;  // between them: an integer and a double
  TRY(const std::uint64_t kind, reader.length());
  if (kind > kShortText) return reader.corrupt(fmt::format("unknown kind {} in an array", kind));
  if (kind == kText || kind == kShortText) return reader.skip_string();
  TRY_DO(reader.raw(8));
  return {};
}

void ShapeScanner::open_round(std::uint64_t count) {
  if (count == 0) {
    at_ = behind_round(steps_, at_);
    return;
  }
  CHECK(depth_ < kDepthMax);
  rounds_[depth_++] = {.first_step = ++at_, .left = count};
}

void ShapeScanner::close_round() {
  Round& round = rounds_[depth_ - 1];
  if (--round.left > 0) {
    at_ = round.first_step;
  } else {
    --depth_;
    ++at_;
  }
}

Result<> ShapeScanner::module_pair(RdbReader& reader) {
  TRY(const std::uint64_t opcode, reader.length());
  switch (opcode) {
    case kModuleEnd:
      ++at_;
      return {};
    case kModuleSigned:
    case kModuleUnsigned:
      TRY_DO(reader.length());
      return {};
    case kModuleFloat:
      TRY_DO(reader.raw(4));
      return {};
    case kModuleDouble:
      TRY_DO(reader.raw(8));
      return {};
    case kModuleString:
      TRY_DO(reader.skip_string());
      return {};
    default:
      return reader.corrupt(fmt::format("module data contain the unknown opcode {}", opcode));
  }
}

}  // namespace banyan::persist
