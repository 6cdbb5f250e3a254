// DocumentBody: the handle of a JSON document in the keyspace.
//
// How it works The body of a flat document points to its block, and a snapshot copies it. That of a
//              large one points to a LargeDocument. A snapshot's reader holds the same pieces, so
//              the loan (data/encodings/loan.h) only has to count the memory that this costs.
// Threads      The thread that holds the lock of the entry's partition.
#pragma once

#include "data/documents/saved_document.h"
#include "data/encodings/loan.h"
#include "data/values/body.h"
#include "data/values/type.h"

namespace banyan::values {

struct LargeDocument {
  documents::Document document;
  std::shared_ptr<encodings::Loan> last_loan;

  std::shared_ptr<encodings::Loan> share_with(LargeDocument& reader) {
    reader.document = documents::Document(document.root());
    encodings::Loan::begin(last_loan);
    return last_loan;
  }
  encodings::Loan* loan() const {
    return encodings::Loan::is_on(last_loan) ? last_loan.get() : nullptr;
  }
  std::uint64_t defragment(BlockMover& mover, std::uint64_t cursor) {
    return document.defragment(mover, cursor);
  }
};

class DocumentBody {
 public:
  static constexpr Type kType = Type::document;
  static constexpr auto kLoader = documents::document_loader;
  static constexpr std::uint64_t kVersion = documents::kSavedVersion;
  static constexpr std::uint64_t kNewestVersion = documents::kNewestVersion;

  // Returns null if the document is flat.
  static LargeDocument* lender_of(const Body& body) {
    return body.encoding() == Encoding::opaque ? body.as<LargeDocument>() : nullptr;
  }
  static documents::Value of(const Body& body) {
    const LargeDocument* const large = lender_of(body);
    return large != nullptr ? large->document.root() : documents::Value(body.as<char>());
  }
  // After create() and after take(), the body is of no use until a document is assigned to it.
  static void create(Body& body) { body.set(Encoding::flat_document, nullptr); }
  static documents::Document take(Body& body);
  static void assign(Body& body, documents::Document document);

  static void destroy(Body body);
  static void copy(Body from, Body& to);
  static std::size_t memory_bytes(Body body, std::size_t samples = kAllBlocks);
  static std::size_t free_effort(Body body);
};

}  // namespace banyan::values
