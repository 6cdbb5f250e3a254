// Parser: makes documents from JSON text, as RFC 8259 defines it.
//
// How it works simdjson parses the text. It reserves about 14 times the size of its input, so it
//              gets a long text in sections (sections.h). It neither says where an error is, nor
//              accepts integers beyond 64 bits, so a section that it refuses is read again by
//              nlohmann/json, whose verdict counts. That parser also reads huge strings.
// Threads      None. A parser keeps its buffers, so reuse it.
// Failure      The error names the cause, and for invalid text also its line and column.
#pragma once

#include "base/hash.h"
#include "base/result.h"
#include "data/documents/document.h"

namespace banyan::documents {

struct ParseOptions {
  std::size_t depth_max = kDepthMax;
  // The numbers with which an array begins become reals, and are rounded to this precision.
  std::optional<Precision> precision = {};
  std::size_t section_bytes = 16UL * 1024;
};

class Parser {
 public:
  explicit Parser(const HashSecret& secret);
  ~Parser();

  Result<Document> parse(Bytes text, const ParseOptions& options = {});

  // These parse one text that arrives in parts, of which only a section is kept at a time. An error
  // has the line and the column within its section.
  void begin(const ParseOptions& options);
  Result<> add(Bytes part);
  Result<Document> finish();
  std::size_t forget();  // see Builder

 private:
  class Readers;

  HashSecret secret_;
  std::unique_ptr<Readers> readers_;
};

std::unexpected<Error> too_deep();

}  // namespace banyan::documents
