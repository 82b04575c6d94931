from django.shortcuts import render
from django.urls import path
from django.views.generic import TemplateView

urlpatterns = [
    path("", TemplateView.as_view(template_name="home.html")),
    path("form", lambda request: render(request, "form.html", {"note": request.POST.get("note")})),
]
