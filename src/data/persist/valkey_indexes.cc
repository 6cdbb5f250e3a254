#include "data/persist/valkey_indexes.h"

#include <fmt/core.h>

#include <bit>
#include <map>

#include "base/number.h"
#include "base/packing.h"
#include "data/vectors/space.h"

namespace banyan::persist {
namespace {

// One message of a protocol buffer. The usual libraries report errors by exceptions, which this
// folder is compiled without.
class ProtocolMessage {
 public:
  static Result<ProtocolMessage> parse(Bytes bytes) {
    ProtocolMessage message;
    for (Unpacker in(bytes); !in.is_at_end();) {
      const std::uint64_t head = in.number();
      Part part;
      if (head % 8 == 0) part.number = in.number();
      if (head % 8 == 1) part.number = in.fixed<std::uint64_t>();
      if (head % 8 == 2) part.text = in.text();
      if (head % 8 == 5) part.number = in.fixed<std::uint32_t>();
      if (!in.is_good() || (head % 8 > 2 && head % 8 != 5)) return fail("a section is damaged");
      message.parts_[head / 8].push_back(part);
    }
    return message;
  }

  bool has(std::uint64_t field) const { return parts_.contains(field); }
  std::uint64_t number(std::uint64_t field) const { return last(field).number; }
  std::string text(std::uint64_t field) const { return std::string(last(field).text); }
  Result<ProtocolMessage> message(std::uint64_t field) const { return parse(last(field).text); }
  std::vector<Bytes> texts(std::uint64_t field) const {
    std::vector<Bytes> all;
    if (has(field))
      for (const Part& part : parts_.at(field)) all.push_back(part.text);
    return all;
  }

 private:
  struct Part {
    std::uint64_t number = 0;
    Bytes text;
  };
  Part last(std::uint64_t field) const { return has(field) ? parts_.at(field).back() : Part(); }

  std::map<std::uint64_t, std::vector<Part>> parts_;
};

// The numbers in the next three functions are those of the fields in index_schema.proto.
Result<> add_valkey_vector(const ProtocolMessage& vector, std::vector<std::string>& out) {
  const std::uint64_t metric = vector.number(3) - 1;
  if (vector.number(4) != 1 || metric >= std::size(vectors::kMetricNames))
    return fail("the type of one of its fields is not supported");
  out.insert(out.end(), {"VECTOR", vector.has(6) ? "HNSW" : "FLAT", vector.has(6) ? "12" : "6",
                         "TYPE", "FLOAT32", "DIM", std::to_string(vector.number(1)),
                         "DISTANCE_METRIC", std::string(vectors::kMetricNames[metric])});
  if (!vector.has(6)) return {};
  TRY(const ProtocolMessage graph, vector.message(6));
  for (std::uint64_t field = 1; const char* const name : {"M", "EF_CONSTRUCTION", "EF_RUNTIME"})
    out.insert(out.end(), {name, std::to_string(graph.number(field++))});
  return {};
}

Result<> add_valkey_attribute(Bytes bytes, std::vector<std::string>& out) {
  TRY(const ProtocolMessage attribute, ProtocolMessage::parse(bytes));
  TRY(const ProtocolMessage type, attribute.message(3));
  out.insert(out.end(), {attribute.text(2), "AS", attribute.text(1)});
  if (type.has(2)) {
    out.emplace_back("NUMERIC");
  } else if (type.has(3)) {
    TRY(const ProtocolMessage tag, type.message(3));
    out.insert(out.end(), {"TAG", "SEPARATOR", tag.has(1) ? tag.text(1) : ","});
    if (tag.number(2) != 0) out.emplace_back("CASESENSITIVE");
  } else if (type.has(4)) {
    TRY(const ProtocolMessage text, type.message(4));
    const double weight = text.has(3) ? std::bit_cast<double>(text.number(3)) : 1;
    out.insert(out.end(), {"TEXT", "WEIGHT", format_double(weight)});
    if (text.number(2) != 0) out.emplace_back("NOSTEM");
  } else {
    TRY(const ProtocolMessage vector, type.message(1));
    return add_valkey_vector(vector, out);
  }
  return {};
}

// In Banyan, all punctuation of ASCII but the underscore ends a word. The default of Valkey lacks a
// few of these characters.
bool is_usual_punctuation(Bytes characters) {
  return !characters.contains('_') &&
         std::ranges::all_of(Bytes(",.<>{}[]\"':;!@#$%^&*()-+=~"),
                             [&](char c) { return characters.contains(c); });
}

Result<IndexCommand> command_of_valkey_index(const ProtocolMessage& index) {
  std::vector<std::string> words{"FT.CREATE", index.text(1), "ON",
                                 index.number(3) == 2 ? "JSON" : "HASH"};
  const auto add_list = [&](const char* option, const std::vector<Bytes>& list) {
    words.insert(words.end(), {option, std::to_string(list.size())});
    words.insert(words.end(), list.begin(), list.end());
  };
  add_list("PREFIX", index.texts(2));
  add_list("STOPWORDS", index.texts(11));
  if (index.has(5)) {
    const auto score = std::bit_cast<float>(static_cast<std::uint32_t>(index.number(5)));
    words.insert(words.end(), {"SCORE", format_double(score)});
  }
  if (index.has(14)) words.insert(words.end(), {"SCORE_FIELD", index.text(14)});
  if (index.number(12) != 0)
    words.insert(words.end(), {"MINSTEMSIZE", std::to_string(index.number(12))});
  const auto has_text = [](Bytes attribute) {
    const ProtocolMessage its = ProtocolMessage::parse(attribute).value_or(ProtocolMessage());
    return its.message(3).value_or(ProtocolMessage()).has(4);
  };
  if (index.has(9) && !is_usual_punctuation(index.text(9)) &&
      std::ranges::any_of(index.texts(6), has_text))
    return fail(fmt::format("the index {:?} has its own PUNCTUATION, which is not supported",
                            index.text(1)));
  words.emplace_back("SCHEMA");
  for (const Bytes attribute : index.texts(6))
    if (Result<> added = add_valkey_attribute(attribute, words); !added)
      return std::unexpected(
          std::move(added).error().in(fmt::format("the index {:?}", index.text(1))));
  return IndexCommand{index.number(8), std::move(words)};
}

// A supplement consists of a header and of chunks, the last of which is empty.
Result<> skip_valkey_supplement(ModuleReader& in) {
  TRY_DO(in.text());
  while (true) {
    TRY(const Bytes chunk, in.text());
    if (chunk.empty()) return {};
  }
}

}  // namespace

Result<std::vector<IndexCommand>> read_valkey_indexes(ModuleReader& in, std::uint64_t encoding) {
  if (encoding != 1)
    return fail(fmt::format("the encoding {} of valkey-search is not supported", encoding));
  TRY_DO(in.number());  // the earliest version of the module that can read the file
  TRY(const std::uint64_t sections, in.number());
  std::vector<IndexCommand> commands;
  for (std::uint64_t i = 0; i < sections; ++i) {
    TRY(const Bytes bytes, in.text());
    TRY(const ProtocolMessage section, ProtocolMessage::parse(bytes));
    if (section.has(3)) {
      TRY(const ProtocolMessage index, section.message(3));
      TRY(IndexCommand command, command_of_valkey_index(index));
      commands.push_back(std::move(command));
    }
    for (std::uint64_t left = section.number(2); left > 0; --left)
      TRY_DO(skip_valkey_supplement(in));
  }
  return commands;
}

}  // namespace banyan::persist
