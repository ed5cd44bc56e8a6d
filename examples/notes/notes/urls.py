from django.http import JsonResponse
from django.urls import path
from django.views.decorators.csrf import csrf_exempt

from notes.models import Note


@csrf_exempt  # This API has no login, so a forged request gains nothing.
def notes(request):
    """All notes. A POST with `text` adds one."""
    if request.method == "POST":
        Note.objects.create(text=request.POST["text"][:200])
    return JsonResponse({"notes": list(Note.objects.order_by("id").values_list("text", flat=True))})


urlpatterns = [path("", notes)]
