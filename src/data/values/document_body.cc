#include "data/values/document_body.h"

namespace banyan::values {

documents::Document DocumentBody::take(Body& body) {
  if (LargeDocument* const large = lender_of(body)) return std::move(large->document);
  char* const block = body.as<char>();
  create(body);
  return documents::Document::adopt(block);
}

void DocumentBody::assign(Body& body, documents::Document document) {
  DCHECK(!of(body));
  if (document.root().is_large()) {
    if (lender_of(body) == nullptr) body.set(Encoding::opaque, new LargeDocument());
    lender_of(body)->document = std::move(document);
    return;
  }
  delete lender_of(body);
  const std::size_t size = document.root().size();
  body.set(Encoding::flat_document, document.take_block(), size);
}

void DocumentBody::destroy(Body body) {
  const documents::Document freed = take(body);
  delete lender_of(body);
}

void DocumentBody::copy(Body from, Body& to) {
  create(to);
  assign(to, documents::Document::duplicate_of(of(from)));
}

std::size_t DocumentBody::memory_bytes(Body body, std::size_t /*samples*/) {
  return memory_of(of(body)) + (lender_of(body) != nullptr ? sizeof(LargeDocument) : 0);
}

std::size_t DocumentBody::free_effort(Body body) {
  constexpr std::size_t kUsualPieceBytes = 1024;
  return 1 + memory_bytes(body) / kUsualPieceBytes;
}

}  // namespace banyan::values
