// Documents as RedisJSON and valkey-json save them.
//
// Formats   Version 0 is a tree of figures, 2 and 3 are JSON text, and 4 is CBOR. We read all of
//           them, and write 3, which both modules read. CBOR is read as one element.
// Threads   None.
// Failure   A loader fails with corrupt, or with what the reader says.
#pragma once

#include "data/documents/document.h"
#include "data/encodings/figures.h"

namespace banyan::documents {

inline constexpr std::uint64_t kSavedVersion = 3, kNewestVersion = 4;

void save(encodings::FigureWriter& out, Value root);
encodings::LoaderOf<Document> document_loader(std::uint64_t version);

}  // namespace banyan::documents
